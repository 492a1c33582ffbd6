// SPDX-License-Identifier: Apache-2.0
// Rebuilds the acceptor from the journal. The records, one flush group at a time, restore the
// scalars and the suffix of the log. Only slots that the groups' decided marks cover are executed.
// An undecided tail waits for a leader, which may still replace it.
#include <inttypes.h>

#include "base/assert.h"
#include "paxos/core.h"

// Sets the voters for the start of the journal. Those of epochs before the checkpoint's are
// unknown, and not needed, because the node takes no action until recovery ends.
static bool recover_members(struct paxos *paxos, const struct paxos_scalars *scalars)
{
    struct paxos_members members = paxos->execution.checkpoint.members;

    if (scalars->epoch > members.epoch)
        return false;
    if (scalars->epoch != 0 && scalars->epoch < members.epoch)
        members = (struct paxos_members){.epoch = scalars->epoch};
    paxos__begin_epoch(paxos, &members);
    if (scalars->sealed)
        paxos->next = (struct paxos_members){.epoch = scalars->epoch + 1};
    return true;
}

enum error paxos_recover_start(struct paxos *paxos, const struct paxos_scalars *scalars,
                               const struct paxos_position *position, struct failure *failure)
{
    paxos_slot applied = position->slot;

    if (scalars->last > applied)
        return failure_set(failure, ERROR_CORRUPT,
                           "the journal starts after slot %" PRIu64
                           " but the newest usable checkpoint ends at slot %" PRIu64
                           ": the slots between them are missing",
                           scalars->last, applied);
    paxos->execution.checkpoint = *position;
    if (position->members.count == 0)
        paxos->execution.checkpoint.members = paxos->config.initial_members;
    if (!recover_members(paxos, scalars))
        return failure_set(failure, ERROR_CORRUPT,
                           "the journal starts in epoch %" PRIu64
                           " but the newest usable checkpoint ends in epoch %" PRIu64,
                           scalars->epoch, paxos->execution.checkpoint.members.epoch);
    paxos_log_init(&paxos->log, scalars->last, scalars->last_hash);
    paxos->acceptor.promised = scalars->promised;
    paxos->acceptor.log_ballot = scalars->log_ballot;
    paxos->execution.handed_out = paxos->decided = applied;
    paxos->execution.done = applied;
    paxos->log_time_us = position->log_time_us;
    paxos->wall_ms = position->wall_ms;
    if (scalars->last == applied)
        paxos->recovery.covered_hash = scalars->last_hash;
    return ERROR_OK;
}

// The checkpoint must match the log at its slot. This is checked when entries above it are
// executed, and at the end. Checking earlier would be wrong: later records may replace an undecided
// entry at that slot.
static enum error check_checkpoint(const struct paxos *paxos, struct failure *failure)
{
    if (hash128_equal(paxos->recovery.covered_hash, paxos->execution.checkpoint.hash))
        return ERROR_OK;
    return failure_set(failure, ERROR_CORRUPT, "journal and checkpoint differ at slot %" PRIu64,
                       paxos->execution.checkpoint.slot);
}

// For an entry that the checkpoint already holds, only the hash chain advances.
static void recover_covered(struct paxos *paxos, const struct entry *entry)
{
    paxos_log_init(&paxos->log, entry->slot, entry->hash);
    if (entry->slot == paxos->execution.checkpoint.slot)
        paxos->recovery.covered_hash = entry->hash;
}

// Notes the next epoch's voters if `entry` names them. Returns false if the entry belongs to
// another epoch, follows the last entry of this one, or is malformed.
static bool recover_end_of_epoch(struct paxos *paxos, const struct entry *entry)
{
    const struct blob *value = entry->value;

    if (entry->epoch != paxos->members.epoch || paxos__is_sealed(paxos))
        return false;
    if (entry->type != ENTRY_MEMBERS)
        return true;
    paxos->next.epoch = entry->epoch + 1;
    return paxos_members_read(value->data, value->length, &paxos->next);
}

static enum error recover_append(struct paxos *paxos, const struct entry *entry,
                                 struct failure *failure)
{
    if (entry->slot != paxos->log.last + 1 ||
        !hash128_equal(entry->prev_hash, paxos->log.last_hash))
        return failure_set(failure, ERROR_CORRUPT,
                           "the entry of slot %" PRIu64 " does not follow slot %" PRIu64,
                           entry->slot, paxos->log.last);
    if (!recover_end_of_epoch(paxos, entry))
        return failure_set(failure, ERROR_CORRUPT,
                           "the entry of slot %" PRIu64 " does not belong to epoch %" PRIu64,
                           entry->slot, paxos->members.epoch);
    paxos->log_time_us = entry->log_time_us;
    paxos->wall_ms = entry->wall_ms;
    if (entry->slot <= paxos->execution.checkpoint.slot) {
        recover_covered(paxos, entry);
        return ERROR_OK;
    }
    if (paxos->log.last - paxos->log.applied >= PAXOS_WINDOW)
        return failure_set(failure, ERROR_CORRUPT,
                           "more than %d undecided slots up to slot %" PRIu64, PAXOS_WINDOW,
                           entry->slot);
    paxos_log_append(&paxos->log, entry);
    return ERROR_OK;
}

// SYNC and LEARN: keeps the log up to the record's slot. The entries that follow replace the rest.
static enum error recover_cut(struct paxos *paxos, const struct paxos_record *record,
                              struct failure *failure)
{
    paxos_slot keep = record->slot;

    if (keep > paxos->log.last || keep < paxos->recovery.mark)
        return failure_set(failure, ERROR_CORRUPT,
                           "a record of ballot %" PRIu64 ".%u keeps slot %" PRIu64
                           ", which contradicts the log",
                           record->ballot.round, record->ballot.node, keep);
    if (keep < paxos->log.last)
        paxos->next = (struct paxos_members){0};
    if (keep < paxos->log.applied) {
        paxos_log_deinit(&paxos->log);
        paxos_log_init(&paxos->log, keep, record->hash);
        return ERROR_OK;
    }
    if (!hash128_equal(record->hash, paxos_log_hash(&paxos->log, keep)))
        return failure_set(failure, ERROR_CORRUPT,
                           "a record of ballot %" PRIu64
                           ".%u differs from the log at slot %" PRIu64,
                           record->ballot.round, record->ballot.node, keep);
    paxos_log_truncate(&paxos->log, keep);
    return ERROR_OK;
}

static enum error recover_sync(struct paxos *paxos, const struct paxos_record *record,
                               struct failure *failure)
{
    if (ballot_less(record->ballot, paxos->acceptor.promised))
        return failure_set(failure, ERROR_CORRUPT,
                           "a SYNC of ballot %" PRIu64 ".%u follows the promise of a higher one",
                           record->ballot.round, record->ballot.node);
    paxos->acceptor.promised = paxos->acceptor.log_ballot = record->ballot;
    return recover_cut(paxos, record, failure);
}

static enum error recover_learn(struct paxos *paxos, const struct paxos_record *record,
                                struct failure *failure)
{
    if (ballot_less(paxos->acceptor.promised, record->ballot))
        paxos->acceptor.promised = record->ballot;
    if (record->slot + record->count > paxos->recovery.learned)
        paxos->recovery.learned = record->slot + record->count;
    return recover_cut(paxos, record, failure);
}

// An installed checkpoint moves the node directly into the checkpoint's epoch.
static bool recover_jump(struct paxos *paxos, uint64_t epoch)
{
    const struct paxos_members *known = &paxos->execution.checkpoint.members;
    struct paxos_members members = {.epoch = epoch};

    paxos->next = (struct paxos_members){0};
    if (epoch < paxos->members.epoch || epoch > known->epoch)
        return false;
    if (epoch > paxos->members.epoch)
        paxos__begin_epoch(paxos, epoch == known->epoch ? known : &members);
    return true;
}

// The log restarted from an installed checkpoint. The state must have been loaded from that
// checkpoint or a newer one.
static enum error recover_install(struct paxos *paxos, const struct paxos_record *record,
                                  struct failure *failure)
{
    if (record->slot > paxos->execution.checkpoint.slot)
        return failure_set(failure, ERROR_CORRUPT,
                           "the journal continues from the checkpoint of slot %" PRIu64
                           ", which is missing or damaged",
                           record->slot);
    if (record->slot <= paxos->recovery.mark)
        return failure_set(failure, ERROR_CORRUPT,
                           "a checkpoint of slot %" PRIu64
                           " was installed at or below the decided slot %" PRIu64,
                           record->slot, paxos->recovery.mark);
    if (!recover_jump(paxos, record->epoch))
        return failure_set(failure, ERROR_CORRUPT,
                           "the checkpoint of slot %" PRIu64 " was installed in epoch %" PRIu64
                           ", which contradicts the journal or the loaded checkpoint",
                           record->slot, record->epoch);
    if (ballot_less(paxos->acceptor.promised, record->ballot))
        paxos->acceptor.promised = record->ballot;
    paxos_log_deinit(&paxos->log);
    paxos_log_init(&paxos->log, record->slot, record->hash);
    if (record->slot == paxos->execution.checkpoint.slot) {
        paxos->recovery.covered_hash = record->hash;
        paxos->log_time_us = paxos->execution.checkpoint.log_time_us;
        paxos->wall_ms = paxos->execution.checkpoint.wall_ms;
    }
    return ERROR_OK;
}

static enum error recover_promise(struct paxos *paxos, const struct paxos_record *record,
                                  struct failure *failure)
{
    if (ballot_compare(record->ballot, paxos->acceptor.promised) < 0)
        return failure_set(failure, ERROR_CORRUPT,
                           "a promise of round %" PRIu64 " follows a higher promise",
                           record->ballot.round);
    paxos->acceptor.promised = record->ballot;
    return ERROR_OK;
}

// Enters the next epoch. The log ends with the last entry of this one, and a record of the next
// epoch or the decided mark shows that it is decided.
static void recover_next_epoch(struct paxos *paxos)
{
    const struct paxos_members *known = &paxos->execution.checkpoint.members;
    struct paxos_members next = paxos->next.epoch == known->epoch ? *known : paxos->next;

    paxos__begin_epoch(paxos, &next);
    if (paxos->recovery.mark < paxos->log.last)
        paxos->recovery.mark = paxos->log.last;
}

enum error paxos_recover_record(struct paxos *paxos, const struct paxos_record *record,
                                struct failure *failure)
{
    if (record->type != RECORD_APPEND && record->type != RECORD_INSTALL &&
        record->epoch != paxos->members.epoch) {
        if (record->epoch != paxos->next.epoch)
            return failure_set(failure, ERROR_CORRUPT,
                               "a record of epoch %" PRIu64 " appears in epoch %" PRIu64,
                               record->epoch, paxos->members.epoch);
        recover_next_epoch(paxos);
    }
    switch (record->type) {
    case RECORD_PROMISE:
        return recover_promise(paxos, record, failure);
    case RECORD_APPEND:
        return recover_append(paxos, &record->entry, failure);
    case RECORD_SYNC:
        return recover_sync(paxos, record, failure);
    case RECORD_LEARN:
        return recover_learn(paxos, record, failure);
    case RECORD_INSTALL:
        return recover_install(paxos, record, failure);
    }
    return failure_set(failure, ERROR_FOREIGN, "a record has the unknown type %u", record->type);
}

enum error paxos_recover_group(struct paxos *paxos, paxos_slot decided, paxos_slot *from,
                               paxos_slot *to, struct failure *failure)
{
    *from = *to = 0;
    if (decided > paxos->log.last)
        return failure_set(failure, ERROR_CORRUPT,
                           "slot %" PRIu64 " was decided but the log ends at slot %" PRIu64,
                           decided, paxos->log.last);
    if (decided > paxos->recovery.mark)
        paxos->recovery.mark = decided;
    if (decided <= paxos->decided)
        return ERROR_OK;
    enum error error = check_checkpoint(paxos, failure);
    if (error != ERROR_OK)
        return error;
    ASSERT(paxos->execution.done == paxos->execution.handed_out);
    paxos->decided = paxos->execution.handed_out = decided;
    *from = paxos->log.applied + 1;
    *to = decided;
    return ERROR_OK;
}

void paxos_recover_applied(struct paxos *paxos, paxos_slot slot)
{
    ASSERT(slot == paxos->execution.handed_out);
    paxos->execution.done = slot;
    paxos_log_advance(&paxos->log, slot, paxos__retained(paxos));
}

enum error paxos_recover_end(struct paxos *paxos, struct failure *failure)
{
    if (paxos->log.last < paxos->execution.checkpoint.slot)
        return failure_set(failure, ERROR_CORRUPT,
                           "the journal ends at slot %" PRIu64
                           " but the checkpoint holds slot %" PRIu64,
                           paxos->log.last, paxos->execution.checkpoint.slot);
    enum error error = check_checkpoint(paxos, failure);
    if (error != ERROR_OK)
        return error;
    if (paxos__is_sealed(paxos) && paxos->decided == paxos->log.last)
        recover_next_epoch(paxos);
    if (paxos->members.count == 0)
        return failure_set(failure, ERROR_CORRUPT,
                           "the journal ends in epoch %" PRIu64
                           " but the checkpoint is from epoch %" PRIu64,
                           paxos->members.epoch, paxos->execution.checkpoint.members.epoch);
    paxos->durable.last = paxos->log.last;
    paxos->durable.log_ballot = paxos->acceptor.log_ballot;
    paxos->durable.promised = paxos->acceptor.promised;
    paxos__check(paxos);
    return ERROR_OK;
}

void paxos_claim(const struct paxos *paxos, struct paxos_claim *claim)
{
    paxos_slot learned =
        paxos->recovery.learned < paxos->log.last ? paxos->recovery.learned : paxos->log.last;
    paxos_slot decided = learned > paxos->decided ? learned : paxos->decided;

    *claim = (struct paxos_claim){.epoch = paxos->members.epoch,
                                  .ballot = paxos->acceptor.log_ballot,
                                  .last = paxos->log.last,
                                  .decided = decided,
                                  .decided_hash = paxos_log_hash(&paxos->log, decided)};
}
