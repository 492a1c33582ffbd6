// SPDX-License-Identifier: Apache-2.0
// The acceptor: promises and votes. Its claim is (log_ballot, last): it holds the whole log of the
// leader of log_ballot, up to `last`.
//
// The rules of ACCEPT_SYNC are the most delicate part of the protocol:
// a. log_ballot becomes durable only with the complete adopted log, in one group of records.
// b. Recovery therefore sees the replacement as atomic.
// c. A log is never truncated within the ballot that it already has.
// d. Decided entries are only compared, never rewritten.
// e. A message that changes log_ballot is accepted whole or not at all.
// f. The message is also a promise, so its ballot must not be below the promised one.
#include "base/assert.h"
#include "paxos/core.h"

void paxos__request_prepare(struct paxos *paxos, uint16_t node)
{
    struct paxos_message *message =
        paxos__message(paxos, node, MESSAGE_PREPARE_REQUEST, (struct ballot){0});

    if (message == NULL)
        return;
    message->promised = paxos->acceptor.promised;
    message->log_ballot = paxos->acceptor.log_ballot;
    message->last = paxos->log.last;
    message->decided = paxos->decided;
}

static void reject(struct paxos *paxos, const struct paxos_message *message)
{
    struct paxos_message *reply =
        paxos__message(paxos, message->from, MESSAGE_REJECT, message->ballot);

    if (reply != NULL)
        reply->promised = paxos->acceptor.promised;
}

static void nack(struct paxos *paxos, uint16_t node, struct ballot ballot)
{
    struct paxos_message *reply = paxos__message(paxos, node, MESSAGE_NACK, ballot);

    if (reply == NULL)
        return;
    reply->slot = paxos->log.applied;
    reply->last = paxos->log.last;
    reply->decided = paxos->decided;
}

// Notes that entries of `ballot` were dropped for lack of room. They are requested again once slot
// `until` is executed, which frees half of the window, or as much as an ACCEPT_SYNC needs.
static void note_dropped(struct paxos *paxos, struct ballot ballot, paxos_slot until)
{
    paxos->acceptor.dropped_ballot = ballot;
    paxos->acceptor.dropped_until = until;
}

void paxos__ask_for_dropped(struct paxos *paxos)
{
    struct ballot ballot = paxos->acceptor.dropped_ballot;

    if (ballot.round == 0 || paxos->log.applied < paxos->acceptor.dropped_until ||
        paxos->log.open_bytes > LOG_OPEN_BYTES_MAX / 2 || !paxos__may_persist(paxos))
        return;
    paxos->acceptor.dropped_ballot = (struct ballot){0};
    if (!ballot_less(ballot, paxos->acceptor.promised) && ballot.node != paxos->config.node)
        nack(paxos, ballot.node, ballot);
}

// Follows the sender's ballot. If this node leads or campaigns in a lower one, it steps down.
static void yield_to(struct paxos *paxos, const struct paxos_message *message, uint16_t leader)
{
    if (paxos->role != PAXOS_FOLLOWER && !ballot_equal(message->ballot, paxos->own))
        paxos__step_down(paxos);
    if (paxos->leader != leader) {
        paxos->leader = leader;
        paxos__fail_reads(paxos);
    }
    paxos__follow(paxos, message->ballot);
    ASSERT(paxos->role == PAXOS_FOLLOWER);
}

// ---- Phase 1 ------------------------------------------------------------------------------------

static struct paxos_message promise_to(const struct paxos *paxos,
                                       const struct paxos_message *prepare)
{
    return (struct paxos_message){.type = MESSAGE_PROMISE,
                                  .epoch = paxos->members.epoch,
                                  .from = paxos->config.node,
                                  .to = prepare->from,
                                  .boot = paxos->config.boot,
                                  .ballot = prepare->ballot,
                                  .log_ballot = paxos->acceptor.log_ballot,
                                  .last = paxos->log.last,
                                  .hash = paxos->log.last_hash,
                                  .decided = paxos->decided};
}

// Answers a repeated PREPARE. The promise is sent again once everything that it states is durable.
static void repeat_promise(struct paxos *paxos, const struct paxos_message *prepare)
{
    if (paxos->durable.done != paxos->durable.issued) {
        struct persist_note *last = &paxos->durable.notes[paxos->durable.issued % PERSISTS_MAX];
        last->promised = true;
        last->promise = promise_to(paxos, prepare);
        return;
    }
    ASSERT(paxos->durable.last == paxos->log.last);
    ASSERT(ballot_equal(paxos->durable.log_ballot, paxos->acceptor.log_ballot));
    ASSERT(ballot_equal(paxos->durable.promised, paxos->acceptor.promised));
    struct paxos_message *promise =
        paxos__message(paxos, prepare->from, MESSAGE_PROMISE, prepare->ballot);
    if (promise != NULL)
        *promise = promise_to(paxos, prepare);
}

void paxos__on_prepare(struct paxos *paxos, const struct paxos_message *message)
{
    if (ballot_less(message->ballot, paxos->acceptor.promised) ||
        message->ballot.node != message->from) {
        reject(paxos, message);
        return;
    }
    if (ballot_equal(message->ballot, paxos->acceptor.promised)) {
        repeat_promise(paxos, message);
        return;
    }
    if (!paxos__may_persist(paxos))
        return;
    paxos->acceptor.promised = message->ballot;
    yield_to(paxos, message, 0);
    paxos__record(paxos, RECORD_PROMISE)->ballot = message->ballot;
    struct persist_note *note = paxos__note(paxos);
    note->promised = true;
    note->promise = promise_to(paxos, message);
}

void paxos__on_fetch(struct paxos *paxos, const struct paxos_message *message)
{
    paxos_slot keep = message->slot - 1;
    paxos_slot last = message->last < paxos->log.last ? message->last : paxos->log.last;

    if (!ballot_equal(message->ballot, paxos->acceptor.promised) || message->slot == 0)
        return;
    if (!paxos_log_knows(&paxos->log, keep) || last < keep || last - keep > MESSAGE_ENTRIES_MAX ||
        paxos_log_bytes(&paxos->log, keep, last) > WHOLE_BYTES_MAX) {
        nack(paxos, message->from, message->ballot);
        return;
    }
    struct paxos_message *reply =
        paxos__message(paxos, message->from, MESSAGE_ENTRIES, message->ballot);
    if (reply == NULL)
        return;
    reply->slot = keep;
    reply->hash = paxos_log_hash(&paxos->log, keep);
    reply->entry_count = (uint32_t)(last - keep);
}

// ---- Phase 2 ------------------------------------------------------------------------------------

// Sends the vote. A vote cannot be taken back, so it covers only what is durable in this ballot.
// While an INSTALL is not yet durable, no vote is sent: it follows when the INSTALL is.
static void send_accepted(struct paxos *paxos)
{
    ASSERT(ballot_equal(paxos->durable.log_ballot, paxos->acceptor.promised));
    ASSERT(!ballot_less(paxos->durable.promised, paxos->acceptor.promised));
    if (!paxos_log_knows(&paxos->log, paxos->durable.last))
        return;
    struct paxos_message *message = paxos__message(paxos, paxos->acceptor.promised.node,
                                                   MESSAGE_ACCEPTED, paxos->acceptor.promised);

    if (message == NULL)
        return;
    message->last = paxos->durable.last;
    message->hash = paxos_log_hash(&paxos->log, paxos->durable.last);
}

void paxos__accepted_durable(struct paxos *paxos)
{
    if (!ballot_equal(paxos->durable.log_ballot, paxos->acceptor.promised))
        return;
    if (paxos->role == PAXOS_LEADER)
        paxos__decide(paxos);
    else if (paxos->acceptor.promised.node != paxos->config.node)
        send_accepted(paxos);
}

// Returns how many of the message's entries the log already holds. Sets `*differs` if the next
// entry contradicts the log.
static uint32_t compare(const struct paxos *paxos, const struct paxos_message *message,
                        bool *differs)
{
    uint32_t same = 0;

    *differs = false;
    for (; same < message->entry_count; same++) {
        const struct entry *entry = &message->entries[same];
        if (entry->slot > paxos->log.last)
            break;
        if (!paxos_log_knows(&paxos->log, entry->slot))
            continue;
        if (!hash128_equal(entry->hash, paxos_log_hash(&paxos->log, entry->slot))) {
            *differs = true;
            break;
        }
    }
    return same;
}

// Appends the entries from `index` on, as far as there is room.
static void append_from(struct paxos *paxos, const struct paxos_message *message, uint32_t index)
{
    for (; index < message->entry_count && paxos__room(paxos) > 0; index++)
        paxos__append(paxos, &message->entries[index]);
}

// Whether the message's first entry follows our log at message->slot.
static bool follows(const struct paxos *paxos, const struct paxos_message *message)
{
    return message->slot <= paxos->log.last &&
           (!paxos_log_knows(&paxos->log, message->slot) ||
            hash128_equal(message->hash, paxos_log_hash(&paxos->log, message->slot)));
}

// Reports a fault: another node's log has a different entry at `slot`.
static void contradicted(struct paxos *paxos, paxos_slot slot)
{
    paxos__fault(paxos, slot <= paxos->decided ? PAXOS_OTHERS_FORGOT : PAXOS_HISTORY_DIFFERS);
}

// Rule c: within the ballot of our log, entries that we already hold must match. The rest are
// appended.
static void accept_more(struct paxos *paxos, const struct paxos_message *message)
{
    bool differs;

    ASSERT(ballot_equal(message->ballot, paxos->acceptor.log_ballot));
    if (!follows(paxos, message)) {
        if (message->slot <= paxos->log.last)
            contradicted(paxos, message->slot);
        else
            nack(paxos, message->from, message->ballot);
        return;
    }
    uint32_t same = compare(paxos, message, &differs);
    if (differs) {
        contradicted(paxos, message->slot + same + 1);
        return;
    }
    if (same < message->entry_count && paxos__room(paxos) > 0 && paxos__may_persist(paxos)) {
        append_from(paxos, message, same);
        paxos__note(paxos)->accepted = true;
    } else if (ballot_equal(paxos->durable.log_ballot, paxos->acceptor.promised)) {
        send_accepted(paxos);
    }
    paxos_slot last = paxos->log.last;
    if (message->slot + message->entry_count > last)
        note_dropped(paxos, message->ballot, last > PAXOS_WINDOW / 2 ? last - PAXOS_WINDOW / 2 : 0);
    paxos__learn_decided(paxos, message->decided);
}

// Rules a and b. Drops the entries that contradict the leader's log and moves the claim to the new
// ballot, in a single group of records. A crash leaves all of it or nothing, never the new ballot
// on a log that lacks entries decided in earlier ballots.
static void replace_tail(struct paxos *paxos, const struct paxos_message *message, uint32_t same)
{
    paxos_slot keep = message->slot + same;

    if (keep < paxos->decided)
        keep = paxos->decided;
    uint32_t index = (uint32_t)(keep - message->slot);
    struct hash128 hash = paxos_log_hash(&paxos->log, keep);
    paxos__truncate(paxos, keep);
    struct paxos_record *sync = paxos__record(paxos, RECORD_SYNC);
    sync->ballot = message->ballot;
    sync->slot = keep;
    sync->hash = hash;
    sync->count = message->entry_count > index ? message->entry_count - index : 0;
    paxos->acceptor.promised = paxos->acceptor.log_ballot = message->ballot;
    for (uint32_t i = index; i < message->entry_count; i++)
        paxos__append(paxos, &message->entries[i]);
    ASSERT(paxos->log.last == message->slot + message->entry_count); // rule e
    paxos__note(paxos)->accepted = true;
    paxos__learn_decided(paxos, message->decided);
}

void paxos__on_accept_sync(struct paxos *paxos, const struct paxos_message *message)
{
    paxos_slot end = message->slot + message->entry_count;
    bool differs;

    if (ballot_less(message->ballot, paxos->acceptor.promised) ||
        message->ballot.node != message->from) {
        reject(paxos, message);
        return;
    }
    if (ballot_equal(message->ballot, paxos->acceptor.log_ballot) &&
        ballot_equal(message->ballot, paxos->acceptor.promised)) {
        yield_to(paxos, message, message->from);
        accept_more(paxos, message);
        return;
    }
    bool fits = follows(paxos, message);
    if (!fits && message->slot <= paxos->decided) {
        contradicted(paxos, message->slot); // rule d
        return;
    }
    if (!fits || end < paxos->decided) {
        nack(paxos, message->from, message->ballot);
        return;
    }
    uint32_t same = compare(paxos, message, &differs);
    if (differs && message->slot + same < paxos->decided) {
        contradicted(paxos, message->slot + same + 1); // rule d
        return;
    }
    if (end > paxos->log.applied + PAXOS_WINDOW || !paxos__may_persist(paxos)) {
        note_dropped(paxos, message->ballot, end > PAXOS_WINDOW ? end - PAXOS_WINDOW : 0);
        return; // rule e
    }
    yield_to(paxos, message, message->from);
    replace_tail(paxos, message, same);
}

void paxos__on_accept(struct paxos *paxos, const struct paxos_message *message)
{
    if (message->ballot.node != message->from)
        return;
    if (ballot_less(message->ballot, paxos->acceptor.promised)) {
        reject(paxos, message);
        return;
    }
    if (!ballot_equal(message->ballot, paxos->acceptor.promised) ||
        !ballot_equal(message->ballot, paxos->acceptor.log_ballot)) {
        paxos__request_prepare(paxos, message->from);
        return;
    }
    yield_to(paxos, message, message->from);
    accept_more(paxos, message);
}

void paxos__on_decide(struct paxos *paxos, const struct paxos_message *message)
{
    if (message->ballot.node != message->from ||
        !ballot_equal(message->ballot, paxos->acceptor.promised) ||
        !ballot_equal(message->ballot, paxos->acceptor.log_ballot))
        return;
    yield_to(paxos, message, message->from);
    if (message->decided > paxos->log.last) {
        nack(paxos, message->from, message->ballot);
        return;
    }
    if (paxos_log_knows(&paxos->log, message->decided) &&
        !hash128_equal(message->hash, paxos_log_hash(&paxos->log, message->decided))) {
        contradicted(paxos, message->decided);
        return;
    }
    paxos__learn_decided(paxos, message->decided);
}

// ---- Learning entries that were decided without this node ---------------------------------------

// A node that learns decided entries also promises the sender's ballot. Otherwise a stale candidate
// could still collect promises from nodes that know later decisions. The node also steps down,
// because the learned entries may differ from the log of its own ballot. Returns false if this
// ballot or a higher one was already promised.
static bool promise_what_is_learned(struct paxos *paxos, struct ballot ballot)
{
    if (!ballot_less(paxos->acceptor.promised, ballot))
        return false;
    paxos__step_down(paxos);
    paxos->acceptor.promised = ballot;
    paxos->leader = 0;
    paxos__raise_leader_ballot(paxos, ballot);
    return true;
}

// Appends decided entries from `index` on, as far as there is room. Entries that contradict them
// were never decided, and are dropped in the same group of records. log_ballot does not change.
static void learn_from(struct paxos *paxos, const struct paxos_message *message, uint32_t index)
{
    paxos_slot keep = message->slot + index;
    struct hash128 hash = paxos_log_hash(&paxos->log, keep);
    size_t count = message->entry_count - index;

    if (count > paxos__room(paxos) + (size_t)(paxos->log.last - keep))
        count = paxos__room(paxos) + (size_t)(paxos->log.last - keep);
    paxos__truncate(paxos, keep);
    promise_what_is_learned(paxos, message->ballot);
    struct paxos_record *learn = paxos__record(paxos, RECORD_LEARN);
    learn->ballot = message->ballot;
    learn->slot = keep;
    learn->hash = hash;
    learn->count = (uint32_t)count;
    for (size_t i = 0; i < count; i++)
        paxos__append(paxos, &message->entries[index + i]);
    paxos__note(paxos)->accepted =
        ballot_equal(paxos->acceptor.log_ballot, paxos->acceptor.promised);
    paxos__learn_decided(paxos, paxos->log.last);
}

bool paxos_is_early(const struct paxos *paxos, const struct paxos_message *learn)
{
    return paxos->execution.done < paxos->decided && learn->slot <= paxos->log.last &&
           learn->slot + learn->entry_count > paxos->log.last + paxos__room(paxos);
}

void paxos__on_learn(struct paxos *paxos, const struct paxos_message *message)
{
    paxos_slot end = message->slot + message->entry_count;
    bool differs;

    if (paxos->role == PAXOS_LEADER && !ballot_less(paxos->own, message->ballot))
        return;
    if (end <= paxos->decided) {
        paxos__request_prepare(paxos, message->from); // the sender's information is stale
        return;
    }
    if (!follows(paxos, message)) {
        if (message->slot <= paxos->decided)
            contradicted(paxos, message->slot);
        else
            paxos__request_prepare(paxos, message->from); // the sender overestimates our log
        return;
    }
    uint32_t same = compare(paxos, message, &differs);
    if (differs && message->slot + same < paxos->decided) {
        contradicted(paxos, message->slot + same + 1);
        return;
    }
    if (!paxos__may_persist(paxos))
        return;
    if (paxos->role == PAXOS_LEADER)
        paxos__step_down(paxos); // a higher ballot leads, or has led
    paxos__on_missing_received(paxos, message->from);
    // Even with a full window: matching entries are decided, and executing them makes room.
    paxos__learn_decided(paxos, message->slot + same);
    if (same < message->entry_count && (differs || paxos__room(paxos) > 0))
        learn_from(paxos, message, same);
    else if (promise_what_is_learned(paxos, message->ballot))
        paxos__record(paxos, RECORD_PROMISE)->ballot = message->ballot;
    paxos__request_prepare(paxos, message->from);
}

static void replace_log(struct paxos *paxos, const struct paxos_position *position)
{
    ASSERT(position->slot > paxos->decided);
    ASSERT(paxos->execution.install_sequence == 0);
    paxos__truncate(paxos, paxos->decided);
    paxos->next = (struct paxos_members){0};
    paxos_log_deinit(&paxos->log);
    paxos_log_init(&paxos->log, position->slot, position->hash);
    paxos->decided = position->slot;
    paxos->log_time_us = position->log_time_us;
    paxos->wall_ms = position->wall_ms;
    paxos->execution.checkpoint = *position;
}

// A checkpoint acts as a LEARN of everything up to its slot. A log that agrees with it at that slot
// is kept. Any other log is dropped, and its outstanding journal writes then count only up to the
// slot that was known to be decided.
void paxos__install(struct paxos *paxos, const struct paxos_install *install)
{
    const struct paxos_position *position = &install->position;
    bool held = paxos_log_knows(&paxos->log, position->slot) &&
                hash128_equal(position->hash, paxos_log_hash(&paxos->log, position->slot));

    paxos->step.output->refused = true;
    if (position->slot <= paxos->decided || paxos->log.applied > paxos->execution.done ||
        paxos->role == PAXOS_LEADER || !paxos__may_persist(paxos))
        return;
    if (held) {
        paxos__learn_decided(paxos, position->slot);
        if (promise_what_is_learned(paxos, install->ballot))
            paxos__record(paxos, RECORD_PROMISE)->ballot = install->ballot;
        return;
    }
    paxos->step.output->refused = false;
    paxos__step_down(paxos);
    replace_log(paxos, position);
    promise_what_is_learned(paxos, install->ballot);
    paxos__jump_to_epoch(paxos, &position->members);
    struct paxos_record *record = paxos__record(paxos, RECORD_INSTALL);
    record->ballot = install->ballot;
    record->slot = position->slot;
    record->hash = position->hash;
    paxos->execution.install_sequence = paxos->durable.issued;
    paxos__note(paxos)->accepted =
        ballot_equal(paxos->acceptor.log_ballot, paxos->acceptor.promised);
}
