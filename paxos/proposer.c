// SPDX-License-Identifier: Apache-2.0
// Phase 1 of this node's own ballot: promise, prepare, adopt the best log of a quorum, lead.
//
// The node's own promise counts only when its record is durable. Like every promise, it waits for
// PAXOS_PERSISTED.
#include "base/assert.h"
#include "base/numbers.h"
#include "paxos/core.h"

enum { FETCH_HEARTBEATS = 3 }; // timeout for fetching entries from another node

void paxos__step_down(struct paxos *paxos)
{
    if (paxos->role == PAXOS_FOLLOWER)
        return;
    paxos->role = PAXOS_FOLLOWER;
    if (paxos->leader == paxos->config.node)
        paxos->leader = 0;
    paxos->leadership.transferring = false;
    paxos->candidacy.fetching_from = 0;
    paxos->leadership.unhealthy_rounds = 0;
    paxos__fail_reads(paxos);
}

// A node never leads a ballot that it may have promised before. The new round is above all that it
// has seen, and the promise is durable before anything else happens in the ballot.
void paxos__campaign(struct paxos *paxos)
{
    uint64_t round = larger(larger(paxos->election.round_seen, paxos->acceptor.promised.round),
                            paxos->election.leader_ballot.round) +
                     1;
    struct ballot ballot = {.round = round, .node = paxos->config.node};

    if (!paxos__may_persist(paxos))
        return;
    ASSERT(ballot_less(paxos->acceptor.promised, ballot) && paxos__is_voter(paxos));
    paxos__step_down(paxos);
    paxos->role = PAXOS_CANDIDATE;
    paxos->leader = 0;
    paxos->own = paxos->acceptor.promised = paxos->election.leader_ballot = ballot;
    paxos->election.round_seen = round;
    paxos->candidacy.awaited_us = paxos->step.now_us;
    paxos->election.accepts_leader = true;
    paxos->election.leader_unhealthy = paxos->election.asked = false;
    paxos->leadership.outdone = PAXOS_NOT_OUTDONE;
    for (size_t i = 0; i < paxos->peer_count; i++)
        paxos->peers[i].promised = paxos->peers[i].synced = false;
    paxos__record(paxos, RECORD_PROMISE)->ballot = ballot;
    struct persist_note *note = paxos__note(paxos);
    note->promised = true;
    note->promise = (struct paxos_message){.to = paxos->config.node, .ballot = ballot};
}

static void send_prepare(struct paxos *paxos, uint16_t node)
{
    struct paxos_message *message = paxos__message(paxos, node, MESSAGE_PREPARE, paxos->own);

    if (message == NULL)
        return;
    message->log_ballot = paxos->acceptor.log_ballot;
    message->last = paxos->log.last;
    message->decided = paxos->decided;
}

static void ask_for_promises(struct paxos *paxos)
{
    paxos->candidacy.asked_us = paxos->step.now_us;
    for (size_t i = 0; i < paxos->peer_count; i++) {
        if (!paxos->peers[i].promised)
            send_prepare(paxos, paxos->peers[i].node);
    }
}

// ---- Adoption -----------------------------------------------------------------------------------

// Appends the ballot's first entry. If the adopted log fills the window, this must wait until part
// of it is decided and executed; until then the leader proposes and serves nothing. If the adopted
// log ends its epoch, there is no first entry: the ballot only gets that log decided.
void paxos__start_ballot(struct paxos *paxos)
{
    if (paxos->role != PAXOS_LEADER || paxos->leadership.start_slot != 0 ||
        paxos__room(paxos) == 0 || !paxos__may_persist(paxos))
        return;
    ASSERT(paxos->log.last == paxos->leadership.adopted_last);
    struct blob *empty = blob_new(0);
    paxos__append_own(paxos, ENTRY_LEADER_START, empty);
    blob_unref(empty);
    paxos->leadership.start_slot = paxos->log.last;
    paxos__send_to_synced(paxos);
}

static void become_leader(struct paxos *paxos, struct ballot from_ballot)
{
    paxos->leadership.adopted_ballot = from_ballot;
    paxos->leadership.adopted_last = paxos->log.last;
    paxos->role = PAXOS_LEADER;
    paxos->leader = paxos->config.node;
    paxos->candidacy.fetching_from = 0;
    paxos->election.preempted = 0;
    paxos->election.gave_up_us = 0;
    paxos->leadership.start_slot = 0;
    paxos->leadership.since_us = paxos->leadership.decided_us = paxos->step.now_us;
    paxos->leadership.since_log_us = paxos->log_time_us;
    paxos__start_ballot(paxos);
    for (size_t i = 0; i < paxos->peer_count; i++) {
        paxos->peers[i].match = paxos->peers[i].next = 0;
        if (paxos->peers[i].promised)
            paxos__sync_peer(paxos, &paxos->peers[i]);
    }
}

// The ballot's log is that of the best claim in a quorum, followed by the ballot's first entry. The
// SYNC record and all entries are one unit, so log_ballot never names a ballot whose adopted log is
// incomplete here. `entries` follow slot `keep`.
static void adopt(struct paxos *paxos, struct ballot from_ballot, paxos_slot keep,
                  const struct entry *entries, uint32_t count)
{
    struct hash128 hash = paxos_log_hash(&paxos->log, keep);

    ASSERT(paxos->role == PAXOS_CANDIDATE);
    ASSERT(ballot_equal(paxos->durable.promised, paxos->own));
    paxos__truncate(paxos, keep);
    struct paxos_record *sync = paxos__record(paxos, RECORD_SYNC);
    sync->ballot = paxos->own;
    sync->slot = keep;
    sync->hash = hash;
    sync->count = count;
    paxos->acceptor.log_ballot = paxos->own;
    for (uint32_t i = 0; i < count; i++)
        paxos__append(paxos, &entries[i]);
    paxos__note(paxos)->accepted = true;
    become_leader(paxos, from_ballot);
}

static void fetch(struct paxos *paxos)
{
    struct paxos_message *message =
        paxos__message(paxos, paxos->candidacy.fetching_from, MESSAGE_FETCH, paxos->own);

    if (message == NULL)
        return;
    const struct peer *winner = paxos__peer(paxos, paxos->candidacy.fetching_from);
    bool same_leader = ballot_equal(winner->log_ballot, paxos->acceptor.log_ballot);
    message->slot = (same_leader ? paxos->log.last : paxos->decided) + 1;
    message->last = paxos->candidacy.fetching_to;
}

static const struct peer *best_promise(const struct paxos *paxos)
{
    const struct peer *best = NULL;
    struct ballot log_ballot = paxos->acceptor.log_ballot;
    paxos_slot last = paxos->log.last;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (!peer->voter || !peer->promised)
            continue;
        int order = ballot_compare(peer->log_ballot, log_ballot);
        if (order > 0 || (order == 0 && peer->last > last)) {
            best = peer;
            log_ballot = peer->log_ballot;
            last = peer->last;
        }
    }
    return best;
}

// Returns how many voters have promised our ballot, including this node. Sets `*decided` to the
// highest decided slot among them.
static size_t count_promises(const struct paxos *paxos, paxos_slot *decided)
{
    size_t count = 1;

    *decided = paxos->decided;
    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (!peer->voter || !peer->promised)
            continue;
        count++;
        if (peer->decided > *decided)
            *decided = peer->decided;
    }
    return count;
}

size_t paxos__promises(const struct paxos *paxos)
{
    paxos_slot decided;

    return count_promises(paxos, &decided);
}

// The entries of the node with the best claim cannot be fetched, or not in time. Asks that node to
// lead instead, and steps down.
static void forfeit(struct paxos *paxos)
{
    ASSERT(paxos->candidacy.fetching_from != 0);
    struct paxos_message *message =
        paxos__message(paxos, paxos->candidacy.fetching_from, MESSAGE_TRANSFER, paxos->own);

    if (message != NULL)
        message->last = paxos->log.last;
    paxos__step_down(paxos);
    paxos->election.accepts_leader = false;
}

// Once a quorum has promised, no lower ballot can decide anything, and the best claim in that
// quorum holds all decided entries. So later promises do not change the choice of log. Only
// give_up_fetching leads to a new choice.
static void try_to_lead(struct paxos *paxos)
{
    paxos_slot decided;

    ASSERT(paxos->role == PAXOS_CANDIDATE);
    if (!ballot_equal(paxos->durable.promised, paxos->own) ||
        count_promises(paxos, &decided) < paxos->quorum || paxos->candidacy.fetching_from != 0)
        return;
    const struct peer *winner = best_promise(paxos);
    paxos_slot last = winner != NULL ? winner->last : paxos->log.last;
    if (decided > last) {
        paxos__fault(paxos, paxos->decided > last ? PAXOS_OTHERS_FORGOT : PAXOS_DECIDED_MISSING);
        return;
    }
    if (winner == NULL) {
        if (paxos__may_persist(paxos))
            adopt(paxos, paxos->acceptor.log_ballot, paxos->log.last, NULL, 0);
        return;
    }
    paxos->candidacy.fetching_from = winner->node;
    paxos->candidacy.fetching_since_us = paxos->step.now_us;
    paxos->candidacy.fetching_to = winner->last;
    paxos->candidacy.fetching_hash = winner->last_hash;
    if (winner->last > paxos->log.applied + PAXOS_WINDOW)
        forfeit(paxos);
    else
        fetch(paxos);
}

void paxos__promise_durable(struct paxos *paxos)
{
    if (paxos->role != PAXOS_CANDIDATE)
        return;
    paxos->candidacy.awaited_us = paxos->step.now_us;
    ask_for_promises(paxos);
    try_to_lead(paxos);
}

void paxos__on_promise(struct paxos *paxos, const struct paxos_message *message)
{
    struct peer *peer = paxos__peer(paxos, message->from);

    if (paxos->role == PAXOS_FOLLOWER || !ballot_equal(message->ballot, paxos->own))
        return;
    if (paxos->role == PAXOS_CANDIDATE && peer->promised)
        return; // its first promise stays valid, and may already be chosen
    bool same = peer->promised && ballot_equal(peer->log_ballot, message->log_ballot) &&
                peer->last == message->last && peer->decided == message->decided;
    peer->promised = true;
    peer->log_ballot = message->log_ballot;
    peer->last = message->last;
    peer->last_hash = message->hash;
    peer->decided = message->decided;
    if (paxos->role == PAXOS_CANDIDATE)
        try_to_lead(paxos);
    else if ((!same && !peer->synced) || paxos__is_overdue(paxos, peer))
        paxos__sync_peer(paxos, peer); // an immediate repeat would loop; the tick resends
}

// Whether the winner's entries extend our log to exactly the log that it promised. Sets `*same` to
// how many of them we already hold.
static bool completes(const struct paxos *paxos, const struct paxos_message *message,
                      uint32_t *same)
{
    paxos_slot end = message->slot + message->entry_count;

    if (!paxos_log_knows(&paxos->log, message->slot) || end != paxos->candidacy.fetching_to ||
        !hash128_equal(message->hash, paxos_log_hash(&paxos->log, message->slot)))
        return false;
    struct hash128 hash =
        message->entry_count > 0 ? message->entries[message->entry_count - 1].hash : message->hash;
    if (!hash128_equal(hash, paxos->candidacy.fetching_hash))
        return false;
    for (*same = 0; *same < message->entry_count; ++*same) {
        const struct entry *entry = &message->entries[*same];
        if (entry->slot > paxos->log.last ||
            !hash128_equal(entry->hash, paxos_log_hash(&paxos->log, entry->slot)))
            break;
    }
    return true;
}

// The undecided part of the adopted log must fit into one message to each follower.
static bool is_too_much(const struct paxos *paxos, const struct paxos_message *message,
                        uint32_t same)
{
    paxos_slot keep = message->slot + same;
    size_t bytes = paxos_log_bytes(&paxos->log, paxos->decided, keep);

    for (uint32_t i = same; i < message->entry_count; i++)
        bytes += message->entries[i].value->length;
    return bytes > WHOLE_BYTES_MAX;
}

void paxos__on_entries(struct paxos *paxos, const struct paxos_message *message)
{
    const struct peer *winner = paxos__peer(paxos, message->from);
    uint32_t same;

    if (paxos->role != PAXOS_CANDIDATE || message->from != paxos->candidacy.fetching_from ||
        !ballot_equal(message->ballot, paxos->own) || !completes(paxos, message, &same))
        return;
    paxos_slot keep = message->slot + same;
    if (keep < paxos->decided) {
        paxos__fault(paxos, PAXOS_OTHERS_FORGOT);
        return;
    }
    if (is_too_much(paxos, message, same)) {
        forfeit(paxos);
        return;
    }
    if (paxos->candidacy.fetching_to > paxos->log.applied + PAXOS_WINDOW ||
        !paxos__may_persist(paxos))
        return; // no room: paxos__proposer_tick forfeits when the fetch times out
    uint32_t missing = message->entry_count - same;
    adopt(paxos, winner->log_ballot, keep, missing > 0 ? &message->entries[same] : NULL, missing);
    ASSERT(paxos->leadership.adopted_last == paxos->candidacy.fetching_to);
    ASSERT(hash128_equal(paxos_log_hash(&paxos->log, paxos->candidacy.fetching_to),
                         paxos->candidacy.fetching_hash));
}

// ---- Preemption and handover --------------------------------------------------------------------

void paxos__on_reject(struct paxos *paxos, const struct paxos_message *message)
{
    if (paxos->role == PAXOS_FOLLOWER || !ballot_equal(message->ballot, paxos->own) ||
        !ballot_less(paxos->own, message->promised))
        return;
    paxos__preempted(paxos, message->promised);
}

void paxos__on_transfer(struct paxos *paxos, const struct paxos_message *message)
{
    if (message->ballot.round == 0 || ballot_less(message->ballot, paxos->acceptor.promised) ||
        paxos->role != PAXOS_FOLLOWER || !paxos__is_voter(paxos))
        return;
    paxos->election.campaign_us = 0;
    paxos__campaign(paxos);
    paxos->election.asked = true;
}

void paxos__on_nack(struct paxos *paxos, const struct paxos_message *message)
{
    struct peer *peer = paxos__peer(paxos, message->from);

    if (!ballot_equal(message->ballot, paxos->own))
        return;
    if (paxos->role == PAXOS_CANDIDATE && message->from == paxos->candidacy.fetching_from) {
        forfeit(paxos);
        return;
    }
    if (paxos->role != PAXOS_LEADER || !peer->promised)
        return;
    bool same = peer->log_ballot.round == 0 && peer->decided == message->decided &&
                peer->last == message->last && peer->refused_at == message->slot;
    if (same && !paxos__is_overdue(paxos, peer))
        return; // the missing entries are in flight
    peer->decided = message->decided;
    peer->last = message->last;
    peer->refused_at = message->slot;
    peer->log_ballot = (struct ballot){0};
    paxos__sync_peer(paxos, peer);
}

// The node that should send its entries may be dead. Drops its promise, so that another quorum can
// be used.
static void give_up_fetching(struct paxos *paxos)
{
    paxos__peer(paxos, paxos->candidacy.fetching_from)->promised = false;
    paxos->candidacy.fetching_from = 0;
}

void paxos__proposer_peer_down(struct paxos *paxos, uint16_t node)
{
    if (paxos->role != PAXOS_CANDIDATE || node != paxos->candidacy.fetching_from)
        return;
    give_up_fetching(paxos);
    ask_for_promises(paxos);
    try_to_lead(paxos);
}

// A fetch that times out is not repeated, because a second FETCH would fill a slow link with
// duplicates. The node that has the entries can lead without any transfer. That costs only round
// trips, so late replies are no reason to wait longer.
static bool fetch_is_overdue(struct paxos *paxos)
{
    const struct peer *winner = paxos__peer(paxos, paxos->candidacy.fetching_from);

    if (winner == NULL)
        return false;
    uint64_t limit_us = FETCH_HEARTBEATS * (paxos->config.heartbeat_us + winner->trip.distance_us);
    return paxos->step.now_us > paxos->candidacy.fetching_since_us + limit_us;
}

void paxos__proposer_tick(struct paxos *paxos)
{
    if (paxos->role != PAXOS_CANDIDATE || !ballot_equal(paxos->durable.promised, paxos->own) ||
        paxos->step.now_us < paxos->candidacy.asked_us + paxos->config.heartbeat_us / 2)
        return;
    if (fetch_is_overdue(paxos)) {
        forfeit(paxos);
        return;
    }
    ask_for_promises(paxos);
    if (paxos->candidacy.fetching_from == 0)
        try_to_lead(paxos);
}
