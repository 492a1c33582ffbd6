// SPDX-License-Identifier: Apache-2.0
// Phase 2 of this node's own ballot: propose, synchronise every follower's log, count durable
// votes, decide. Accepts are pipelined, and acknowledgements are cumulative.
#include "base/assert.h"
#include "base/numbers.h"
#include "paxos/core.h"

enum {
    ACCEPT_BYTES = 1 << 20,     // an ACCEPT ends with the entry that reaches this size
    LEARN_BYTES = 6 << 20,      // the same for LEARN; larger, to outpace a growing log
    ENTRIES_TIMEOUT_FACTOR = 5, // timeout for a vote, in units of config.retransmit_us
    FLUSHES = 2,                // flushes that a vote may take: one may already be running
    FLUSHES_MAX_US = 10000000,
    WALL_AHEAD_MAX_MS = 60000,
    WINDOW_ROUND_TRIPS = 8, // see space_proposals
    GAP_MIN_US = 200,       // no disk allows more batches than that anyway
};

// ---- Proposing ----------------------------------------------------------------------------------

// Wall time is only for display. Small steps backwards are hidden, whether a clock was set back or
// two leaders' clocks differ. Large ones are not, so that a clock that was briefly years ahead does
// not affect all later entries.
static uint64_t wall_time(const struct paxos *paxos)
{
    uint64_t clock_ms = paxos->step.wall_ms, last_ms = paxos->wall_ms;

    return last_ms > clock_ms && last_ms - clock_ms <= WALL_AHEAD_MAX_MS ? last_ms : clock_ms;
}

// Sets the times of the next entry. Its log time is the log's time when this node became leader,
// plus the time since then. Log time therefore stops between leaders and never runs faster than a
// clock, except for entries within the same microsecond.
static void stamp(const struct paxos *paxos, struct entry *entry)
{
    uint64_t time_us =
        paxos->leadership.since_log_us + (paxos->step.now_us - paxos->leadership.since_us);

    ASSERT(paxos->step.now_us >= paxos->leadership.since_us);
    entry->log_time_us = time_us > paxos->log_time_us ? time_us : paxos->log_time_us + 1;
    entry->wall_ms = wall_time(paxos);
}

void paxos__append_own(struct paxos *paxos, enum entry_type type, struct blob *value)
{
    struct entry entry = {.slot = paxos->log.last + 1,
                          .epoch = paxos->members.epoch,
                          .origin = paxos->own,
                          .type = (uint8_t)type,
                          .prev_hash = paxos->log.last_hash,
                          .value = value};

    ASSERT(paxos->role == PAXOS_LEADER && ballot_equal(paxos->own, paxos->acceptor.log_ballot));
    ASSERT(ballot_equal(paxos->own, paxos->acceptor.promised));
    if (paxos->log.last == paxos->decided)
        paxos->leadership.decided_us = paxos->step.now_us;
    stamp(paxos, &entry);
    entry.hash = entry_hash(&entry);
    paxos__append(paxos, &entry);
    paxos__note(paxos)->accepted = true;
}

size_t paxos_room(const struct paxos *paxos)
{
    if (paxos->role != PAXOS_LEADER || paxos->leadership.start_slot == 0 ||
        paxos->leadership.transferring || paxos__is_sealed(paxos) ||
        paxos->leadership.spaced_us != 0 ||
        paxos->log.last - paxos->log.applied >= paxos->config.window || !paxos__may_persist(paxos))
        return 0;
    if (paxos->log.open_bytes >= PAXOS_WINDOW_BYTES_MAX)
        return 0;
    size_t left = PAXOS_WINDOW_BYTES_MAX - paxos->log.open_bytes;
    return left < PAXOS_VALUE_MAX ? left : PAXOS_VALUE_MAX;
}

// A follower catches up by one window in a round trip or two, and joins only if the entries that it
// lacks are still in memory. A leader with a near quorum could outrun a far follower for ever. So
// it proposes fewer batches meanwhile, which become larger.
static void space_proposals(struct paxos *paxos)
{
    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        uint64_t gap_us = WINDOW_ROUND_TRIPS * peer->trip.distance_us / PAXOS_WINDOW;
        if ((!peer->synced || peer->next <= paxos->log.last) && gap_us >= GAP_MIN_US &&
            paxos__replied_within(paxos, peer, ROUNDS_KEPT) &&
            paxos->leadership.spaced_us < paxos->step.now_us + gap_us)
            paxos->leadership.spaced_us = paxos->step.now_us + gap_us;
    }
}

void paxos__propose(struct paxos *paxos, struct blob *value)
{
    size_t room = paxos_room(paxos);

    if (room == 0 || value->length > room) {
        paxos->step.output->refused = true;
        return;
    }
    paxos__append_own(paxos, ENTRY_BATCH, value);
    paxos->step.output->proposed = paxos->log.last;
    paxos__send_to_synced(paxos);
    space_proposals(paxos);
}

// Sends the newest entry to every follower that has been sent all earlier ones.
void paxos__send_to_synced(struct paxos *paxos)
{
    for (size_t i = 0; i < paxos->peer_count; i++) {
        if (paxos->peers[i].synced && paxos->peers[i].next == paxos->log.last)
            paxos__send_entries(paxos, &paxos->peers[i]);
    }
}

// ---- Followers ----------------------------------------------------------------------------------

// Counts the entries from `from` on that go into one message. The message ends with the entry that
// reaches `most` bytes, or with the last entry of an epoch.
static uint32_t count_entries(const struct paxos *paxos, paxos_slot from, paxos_slot to,
                              size_t most)
{
    size_t bytes = 0;
    uint32_t count = 0;

    while (from + count <= to && count < MESSAGE_ENTRIES_MAX && bytes < most) {
        const struct entry *entry = paxos_log_entry(&paxos->log, from + count++);
        bytes += entry->value->length;
        if (entry->type == ENTRY_MEMBERS)
            break;
    }
    return count;
}

// Asks the driver to send older entries. The output has room for every follower: with room for one,
// only that one would ever catch up.
static void ask_driver(struct paxos *paxos, uint16_t node, paxos_slot from)
{
    struct paxos_output *output = paxos->step.output;

    for (size_t i = 0; i < output->lagging_count; i++) {
        if (output->lagging[i].node == node)
            return;
    }
    output->lagging[output->lagging_count++] = (struct paxos_lagging){.node = node, .from = from};
}

size_t paxos__send_missing(struct paxos *paxos, uint16_t node, paxos_slot after)
{
    struct paxos_message *message;

    if (!paxos_log_knows(&paxos->log, after) || after >= paxos->decided) {
        ask_driver(paxos, node, after + 1);
        return 0;
    }
    message = paxos__message(paxos, node, MESSAGE_LEARN, paxos->acceptor.promised);
    if (message == NULL)
        return 0;
    message->epoch = paxos_log_entry(&paxos->log, after + 1)->epoch;
    message->slot = after;
    message->hash = paxos_log_hash(&paxos->log, after);
    message->entry_count = count_entries(paxos, after + 1, paxos->decided, LEARN_BYTES);
    return paxos_log_bytes(&paxos->log, after, after + message->entry_count);
}

// Returns the time allowed for the peer's flushes: it makes entries durable before it replies.
static uint64_t flushes_us(const struct peer *peer)
{
    uint64_t usual_us = FLUSHES * peer->health.flush.usual_us;

    return usual_us < FLUSHES_MAX_US ? usual_us : FLUSHES_MAX_US;
}

// Starts the timeout for the reply to `bytes` bytes. Messages are rarely lost but may take long,
// and resending would slow them further.
static void await(const struct paxos *paxos, struct peer *peer, uint64_t heartbeats, size_t bytes)
{
    peer->heard_us = paxos->step.now_us;
    peer->timeout_us =
        heartbeats * paxos->config.retransmit_us + paxos__delivery_us(paxos, peer, bytes);
    peer->flushes_us = flushes_us(peer);
}

static uint64_t due_us(const struct peer *peer)
{
    return peer->heard_us + peer->timeout_us + peer->flushes_us;
}

bool paxos__is_overdue(const struct paxos *paxos, const struct peer *peer)
{
    return paxos->step.now_us >= due_us(peer);
}

// The follower is too far behind to join our ballot. Sends it decided entries first, from memory or
// through the driver.
static void send_missing(struct paxos *paxos, struct peer *peer)
{
    peer->synced = false;
    await(paxos, peer, 1, paxos__send_missing(paxos, peer->node, peer->decided));
}

static paxos_slot shared_with(const struct paxos *paxos, const struct peer *peer)
{
    if (ballot_equal(peer->log_ballot, paxos->own))
        return peer->last;
    if (peer->log_ballot.round > 0 &&
        ballot_equal(peer->log_ballot, paxos->leadership.adopted_ballot))
        return peer->last < paxos->leadership.adopted_last ? peer->last
                                                           : paxos->leadership.adopted_last;
    return 0;
}

// Returns the last slot that the follower may keep. That is its whole log if the log is of our
// ballot, or else the part that it shares with the adopted log. It is at least the follower's
// decided slot, and at least its vote, which may have overtaken its last report.
static paxos_slot may_keep(const struct paxos *paxos, const struct peer *peer)
{
    paxos_slot keep = shared_with(paxos, peer);

    if (keep < peer->decided)
        keep = peer->decided;
    if (keep < peer->match)
        keep = peer->match;
    return keep < paxos->log.last ? keep : paxos->log.last;
}

// One ACCEPT_SYNC must bring the follower up to the end of the log that this leader adopted in
// phase 1. Otherwise the follower's log would carry our ballot, but could lack entries decided in
// earlier ballots. Entries appended since the adoption may follow later.
void paxos__sync_peer(struct paxos *paxos, struct peer *peer)
{
    paxos_slot keep = may_keep(paxos, peer);
    paxos_slot whole =
        keep > paxos->leadership.adopted_last ? keep : paxos->leadership.adopted_last;
    paxos_slot most = smaller(peer->decided + PAXOS_WINDOW, keep + MESSAGE_ENTRIES_MAX);

    ASSERT(paxos->role == PAXOS_LEADER);
    if (!paxos_log_knows(&paxos->log, keep) || whole > most ||
        (peer->decided < paxos->decided &&
         paxos_log_bytes(&paxos->log, keep, whole) > WHOLE_BYTES_MAX)) {
        send_missing(paxos, peer);
        return;
    }
    size_t bytes = paxos_log_bytes(&paxos->log, keep, whole);
    paxos_slot end = whole + count_entries(paxos, whole + 1, smaller(most, paxos->log.last),
                                           bytes < ACCEPT_BYTES ? ACCEPT_BYTES - bytes : 0);
    await(paxos, peer, 1, paxos_log_bytes(&paxos->log, keep, end));
    struct paxos_message *message =
        paxos__message(paxos, peer->node, MESSAGE_ACCEPT_SYNC, paxos->own);
    if (message == NULL)
        return;
    message->slot = keep;
    message->hash = paxos_log_hash(&paxos->log, keep);
    message->entry_count = (uint32_t)(end - keep);
    message->decided = paxos->decided;
    peer->synced = true;
    peer->next = end + 1;
}

// Returns the bytes of the unacknowledged values up to `last`.
static size_t unacknowledged(const struct paxos *paxos, const struct peer *peer, paxos_slot last)
{
    paxos_slot after = peer->match;

    if (after + 1 < paxos->log.first)
        after = paxos->log.first - 1;
    return after < last ? paxos_log_bytes(&paxos->log, after, last) : 0;
}

static void await_entries(const struct paxos *paxos, struct peer *peer)
{
    await(paxos, peer, ENTRIES_TIMEOUT_FACTOR, unacknowledged(paxos, peer, peer->next - 1));
}

// Extends a running timeout by the time for `bytes` more bytes, until it covers a whole window.
// Otherwise a peer that never replies would never be overdue.
static void await_more(const struct paxos *paxos, struct peer *peer, size_t bytes)
{
    uint64_t most_us = ENTRIES_TIMEOUT_FACTOR * paxos->config.retransmit_us +
                       paxos__delivery_us(paxos, peer, PAXOS_WINDOW_BYTES_MAX);

    if (peer->timeout_us < most_us)
        peer->timeout_us += bytes / PAXOS_BYTES_PER_US;
}

uint64_t paxos_unacknowledged_bytes(const struct paxos *paxos, uint16_t node)
{
    for (size_t i = 0; paxos->role == PAXOS_LEADER && i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (peer->node == node)
            return peer->synced ? unacknowledged(paxos, peer, paxos->log.last) : UINT64_MAX;
    }
    return 0;
}

void paxos__send_entries(struct paxos *paxos, struct peer *peer)
{
    bool owes = peer->match + 1 < peer->next;

    ASSERT(paxos->role == PAXOS_LEADER);
    ASSERT(peer->synced);
    if (peer->next > paxos->log.last)
        return;
    if (!paxos_log_knows(&paxos->log, peer->next - 1)) {
        send_missing(paxos, peer);
        return;
    }
    struct paxos_message *message = paxos__message(paxos, peer->node, MESSAGE_ACCEPT, paxos->own);
    if (message == NULL)
        return;
    message->slot = peer->next - 1;
    message->hash = paxos_log_hash(&paxos->log, peer->next - 1);
    message->entry_count = count_entries(paxos, peer->next, paxos->log.last, ACCEPT_BYTES);
    message->decided = paxos->decided;
    peer->next += message->entry_count;
    if (owes)
        await_more(paxos, peer, paxos_log_bytes(&paxos->log, message->slot, peer->next - 1));
    else
        await_entries(paxos, peer);
}

void paxos__on_prepare_request(struct paxos *paxos, const struct paxos_message *message)
{
    struct peer *peer = paxos__peer(paxos, message->from);

    if (paxos->role == PAXOS_FOLLOWER || ballot_less(paxos->durable.promised, paxos->own))
        return; // a ballot must not be used before its promise is durable
    if (ballot_less(paxos->own, message->promised)) {
        paxos__preempted(paxos, message->promised);
        return;
    }
    if (paxos->role == PAXOS_LEADER && ballot_equal(message->promised, paxos->own) &&
        ballot_equal(message->log_ballot, paxos->own) && message->last <= paxos->log.last) {
        if (peer->synced && message->last + 1 < peer->next && !paxos__is_overdue(paxos, peer))
            return; // the missing entries are in flight
        peer->promised = peer->synced = true;
        peer->decided = message->decided;
        peer->last = message->last;
        peer->log_ballot = message->log_ballot;
        peer->next = message->last + 1;
        paxos__send_entries(paxos, peer);
        return;
    }
    if (paxos->role == PAXOS_LEADER && peer->synced && !paxos__is_overdue(paxos, peer))
        return; // our ACCEPT_SYNC is in flight
    struct paxos_message *prepare = paxos__message(paxos, peer->node, MESSAGE_PREPARE, paxos->own);
    if (prepare == NULL)
        return;
    prepare->log_ballot = paxos->acceptor.log_ballot;
    prepare->last = paxos->log.last;
    prepare->decided = paxos->decided;
}

// ---- Votes --------------------------------------------------------------------------------------

// Returns the highest slot that a quorum of voters holds durably in our ballot.
static paxos_slot quorum_match(const struct paxos *paxos)
{
    paxos_slot matches[PAXOS_VOTERS_MAX];
    size_t count = 0;

    matches[count++] =
        ballot_equal(paxos->durable.log_ballot, paxos->own) ? paxos->durable.last : 0;
    for (size_t i = 0; i < paxos->peer_count; i++) {
        if (!paxos->peers[i].voter)
            continue;
        size_t at = count++;
        for (; at > 0 && matches[at - 1] < paxos->peers[i].match; at--)
            matches[at] = matches[at - 1];
        matches[at] = paxos->peers[i].match;
    }
    ASSERT(count == paxos->members.count);
    return matches[paxos->quorum - 1];
}

static void send_decided(struct paxos *paxos)
{
    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (!peer->synced || peer->match == 0 || peer->next <= paxos->decided)
            continue; // a lagging follower gets the decided slot with the entries
        struct paxos_message *message =
            paxos__message(paxos, peer->node, MESSAGE_DECIDE, paxos->own);
        if (message == NULL)
            return;
        message->decided = paxos->decided;
        message->hash = paxos_log_hash(&paxos->log, paxos->decided);
    }
}

// This is the only rule that decides slots. A vote covers all lower slots in the log of this
// ballot, so entries of earlier ballots need no special rule: the first decision covers the adopted
// log.
void paxos__decide(struct paxos *paxos)
{
    paxos_slot slot = quorum_match(paxos);

    if (paxos->role != PAXOS_LEADER || slot <= paxos->decided)
        return;
    ASSERT(slot <= paxos->log.last);
    paxos__learn_decided(paxos, slot);
    paxos->leadership.decided_us = paxos->step.now_us;
    send_decided(paxos);
}

// ---- Handover -----------------------------------------------------------------------------------

// Asks a voter that has caught up to campaign: the named one, or else the first that is not remote.
// Spares are never asked.
static void hand_over(struct paxos *paxos)
{
    struct leadership *leadership = &paxos->leadership;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (!peer->voter || peer->match != paxos->log.last ||
            (leadership->successor != 0 ? leadership->successor != peer->node
                                        : paxos__is_remote(paxos, peer)))
            continue;
        ASSERT(paxos_members_contain(&paxos->members, peer->node));
        struct paxos_message *message =
            paxos__message(paxos, peer->node, MESSAGE_TRANSFER, paxos->own);
        if (message != NULL)
            message->last = paxos->log.last;
        leadership->transferring = false;
        return;
    }
}

// Whether leadership can be handed to `node`: it is a voter that has been sent all entries, and no
// other handover is in progress.
static bool can_take_over(struct paxos *paxos, uint16_t node)
{
    const struct peer *peer = paxos__peer(paxos, node);

    return peer != NULL && peer->voter && peer->synced && peer->next > paxos->log.last &&
           !paxos->leadership.transferring;
}

// Returns for how long proposals wait for the successor's vote. A slow disk gets little time.
static uint64_t pause_us(const struct paxos *paxos, const struct peer *successor)
{
    uint64_t heartbeat_us = paxos->config.heartbeat_us;

    return heartbeat_us + paxos__wait_us(paxos, successor) +
           smaller(flushes_us(successor), heartbeat_us);
}

void paxos__transfer(struct paxos *paxos, uint16_t successor)
{
    struct leadership *leadership = &paxos->leadership;

    paxos->step.output->refused = paxos->role != PAXOS_LEADER || paxos->members.count == 1 ||
                                  (successor != 0 && !can_take_over(paxos, successor));
    if (paxos->step.output->refused)
        return;
    leadership->transferring = true;
    leadership->successor = successor;
    leadership->transfer_ends_us =
        successor != 0 ? paxos->step.now_us + pause_us(paxos, paxos__peer(paxos, successor))
                       : UINT64_MAX;
    hand_over(paxos);
}

// ---- Replies ------------------------------------------------------------------------------------

void paxos__on_accepted(struct paxos *paxos, const struct paxos_message *message)
{
    struct peer *peer = paxos__peer(paxos, message->from);

    if (paxos->role != PAXOS_LEADER || !ballot_equal(message->ballot, paxos->own))
        return;
    paxos__probe_answered(paxos, peer);
    if (message->last > paxos->log.last || message->last <= peer->match)
        return;
    if (paxos_log_knows(&paxos->log, message->last) &&
        !hash128_equal(message->hash, paxos_log_hash(&paxos->log, message->last))) {
        paxos__fault(paxos, PAXOS_HISTORY_DIFFERS);
        return;
    }
    peer->promised = peer->synced = true;
    peer->match = message->last;
    if (peer->next <= peer->match)
        peer->next = peer->match + 1;
    await_entries(paxos, peer);
    paxos__decide(paxos);
    paxos_slot settled = peer->match < paxos->decided ? peer->match : paxos->decided;
    if (peer->decided < settled)
        peer->decided = settled; // otherwise catch-up would always start from a stale slot
    if (peer->next <= paxos->log.last)
        paxos__send_entries(paxos, peer);
    if (paxos->leadership.transferring)
        hand_over(paxos);
}

// ---- Resending ----------------------------------------------------------------------------------

static bool behind(const struct paxos *paxos, const struct peer *peer)
{
    return peer->promised && (!peer->synced || peer->match < paxos->log.last);
}

uint64_t paxos__replication_deadline_us(const struct paxos *paxos)
{
    uint64_t deadline_us = UINT64_MAX;

    if (paxos->role != PAXOS_LEADER)
        return deadline_us;
    if (paxos->leadership.transferring)
        deadline_us = paxos->leadership.transfer_ends_us;
    if (paxos->leadership.spaced_us != 0)
        deadline_us = smaller(deadline_us, paxos->leadership.spaced_us);
    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (behind(paxos, peer) && due_us(peer) < deadline_us)
            deadline_us = due_us(peer);
    }
    return deadline_us;
}

void paxos__replication_tick(struct paxos *paxos)
{
    if (paxos->role != PAXOS_LEADER)
        return;
    if (paxos->step.now_us >= paxos->leadership.transfer_ends_us)
        paxos->leadership.transferring = false;
    if (paxos->step.now_us >= paxos->leadership.spaced_us)
        paxos->leadership.spaced_us = 0;
    for (size_t i = 0; i < paxos->peer_count; i++) {
        struct peer *peer = &paxos->peers[i];
        if (!behind(paxos, peer) || !paxos__is_overdue(paxos, peer))
            continue;
        if (!peer->synced || peer->match == 0) {
            paxos__sync_peer(paxos, peer);
            continue;
        }
        peer->next = peer->match + 1;
        paxos__send_entries(paxos, peer);
    }
}

void paxos__replication_peer_up(struct paxos *paxos, uint16_t node)
{
    struct peer *peer = paxos__peer(paxos, node);

    peer->timeout_us = peer->flushes_us = 0;
    paxos__replication_tick(paxos);
}

// A message that is still queued here cannot be lost yet, and resending would only lengthen the
// queue.
void paxos__replication_peer_busy(struct paxos *paxos, uint16_t node)
{
    struct peer *peer = paxos__peer(paxos, node);

    if (peer != NULL) // it may have been removed
        peer->heard_us = paxos->step.now_us;
}
