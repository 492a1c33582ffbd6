// SPDX-License-Identifier: Apache-2.0
// The rules of the acceptor's log: see journal_rules.h.
#include "storage/durable/journal_rules.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"

enum { FIRST_HASHES = 64 };

static void hash_put(struct journal_rules *rules, struct hash128 hash)
{
    size_t index = (size_t)(rules->scalars.last - rules->base);

    if (rules->hashes == NULL)
        return;
    if (index >= rules->hash_capacity) {
        ASSERT(index == rules->hash_capacity);
        rules->hash_capacity *= 2;
        rules->hashes = memory_realloc(rules->hashes, rules->hash_capacity * sizeof *rules->hashes);
    }
    rules->hashes[index] = hash;
}

static const char *start(struct journal_rules *rules, const struct paxos_scalars *scalars,
                         bool is_first, bool track)
{
    const struct hash128 none = {0};

    if (is_first && (scalars->promised.round != 0 || scalars->log_ballot.round != 0 ||
                     scalars->last != 0 || !hash128_equal(scalars->last_hash, none)))
        return "the first group of the journal builds on something before it";
    if (ballot_compare(scalars->log_ballot, scalars->promised) > 0)
        return "the ballot of the log is above the promised one";
    rules->scalars = *scalars;
    rules->started = true;
    rules->base = scalars->last;
    if (track) {
        rules->hash_capacity = FIRST_HASHES;
        rules->hashes = memory_alloc(rules->hash_capacity * sizeof *rules->hashes);
        hash_put(rules, scalars->last_hash);
    }
    return NULL;
}

// Enters `epoch` if it is the next one and the log is sealed, and returns whether it did. The start
// of a new epoch proves that the old epoch's last entry is decided.
static bool next_epoch(struct journal_rules *rules, uint64_t epoch)
{
    struct paxos_scalars *scalars = &rules->scalars;

    if (!scalars->sealed || epoch != scalars->epoch + 1)
        return false;
    scalars->epoch = epoch;
    scalars->log_ballot = (struct ballot){0};
    scalars->sealed = false;
    rules->settled = scalars->last;
    return true;
}

const char *journal_rules_begin(struct journal_rules *rules, const struct paxos_scalars *scalars,
                                bool is_first, bool track)
{
    struct paxos_scalars *known = &rules->scalars;

    if (!rules->started)
        return start(rules, scalars, is_first, track);
    if (scalars->epoch != known->epoch && !next_epoch(rules, scalars->epoch))
        return "the epoch in its head is not the one of the records before it";
    if (ballot_compare(scalars->promised, known->promised) != 0)
        return "the promised ballot in its head is not the one of the records before it";
    if (ballot_compare(scalars->log_ballot, known->log_ballot) != 0)
        return "the log's ballot in its head is not the one of the records before it";
    if (scalars->last != known->last || !hash128_equal(scalars->last_hash, known->last_hash))
        return "the last slot in its head is not the one of the records before it";
    if (scalars->sealed != known->sealed)
        return "its head and the records before it disagree about the end of the epoch";
    if (known->decided > rules->settled)
        rules->settled = known->decided;
    known->decided = scalars->decided;
    return NULL;
}

static bool ballot_is_admissible(const struct journal_rules *rules,
                                 const struct paxos_record *record)
{
    return ballot_compare(record->ballot, rules->scalars.promised) >= 0;
}

static const char *apply_promise(struct journal_rules *rules, const struct paxos_record *record)
{
    if (!ballot_is_admissible(rules, record))
        return "a promise has a lower ballot than an earlier one";
    rules->scalars.promised = record->ballot;
    return NULL;
}

// If the slot's hash is unknown, as for slots before the oldest segment, the record's hash is
// trusted.
static bool sync_hash_is_right(const struct journal_rules *rules, const struct paxos_record *record)
{
    if (record->slot == rules->scalars.last)
        return hash128_equal(record->hash, rules->scalars.last_hash);
    if (rules->hashes == NULL || record->slot < rules->base)
        return true;
    return hash128_equal(record->hash, rules->hashes[record->slot - rules->base]);
}

// SYNC and LEARN truncate the log after the record's slot, and announce entries that follow.
static const char *apply_cut(struct journal_rules *rules, const struct paxos_record *record)
{
    struct paxos_scalars *scalars = &rules->scalars;

    if (record->slot > scalars->last)
        return "a synchronisation keeps more slots than the log has";
    if (!sync_hash_is_right(rules, record))
        return "a synchronisation keeps a slot with another hash";
    if (record->slot < rules->base)
        rules->base = record->slot;
    scalars->sealed = scalars->sealed && record->slot == scalars->last;
    scalars->last = record->slot;
    scalars->last_hash = record->hash;
    hash_put(rules, record->hash);
    rules->pending = record->count;
    return NULL;
}

static const char *apply_sync(struct journal_rules *rules, const struct paxos_record *record)
{
    if (!ballot_is_admissible(rules, record))
        return "a synchronisation has a ballot below the promised one";
    const char *complaint = apply_cut(rules, record);
    if (complaint == NULL)
        rules->scalars.promised = rules->scalars.log_ballot = record->ballot;
    return complaint;
}

static const char *apply_learn(struct journal_rules *rules, const struct paxos_record *record)
{
    const char *complaint = apply_cut(rules, record);

    if (complaint == NULL && ballot_compare(record->ballot, rules->scalars.promised) > 0)
        rules->scalars.promised = record->ballot;
    return complaint;
}

// The slot is compared with `settled`, because the decided mark of the record's own group may
// already be past the checkpoint. A checkpoint may lead into any later epoch.
static const char *apply_install(struct journal_rules *rules, const struct paxos_record *record)
{
    struct paxos_scalars *scalars = &rules->scalars;

    if (record->slot <= rules->settled)
        return "a checkpoint was installed below what was decided";
    if (record->epoch < scalars->epoch)
        return "a checkpoint of an earlier epoch was installed";
    if (record->epoch > scalars->epoch)
        scalars->log_ballot = (struct ballot){0};
    if (ballot_compare(record->ballot, scalars->promised) > 0)
        scalars->promised = record->ballot;
    rules->base = scalars->last = record->slot;
    scalars->last_hash = record->hash;
    scalars->epoch = record->epoch;
    scalars->sealed = false;
    hash_put(rules, record->hash);
    return NULL;
}

static const char *apply_append(struct journal_rules *rules, const struct entry *entry)
{
    struct paxos_scalars *scalars = &rules->scalars;

    if (entry->slot != scalars->last + 1)
        return "an entry does not follow the slot before it";
    if (!hash128_equal(entry->prev_hash, scalars->last_hash))
        return "an entry does not continue the hash chain";
    if (scalars->sealed)
        return "an entry follows the last one of its epoch";
    if (entry->epoch != scalars->epoch)
        return "an entry is of another epoch than the log";
    scalars->sealed = entry->type == ENTRY_MEMBERS;
    scalars->last = entry->slot;
    scalars->last_hash = entry->hash;
    hash_put(rules, entry->hash);
    if (rules->pending > 0)
        rules->pending--;
    return NULL;
}

const char *journal_rules_record(struct journal_rules *rules, const struct paxos_record *record)
{
    if (rules->pending > 0 && record->type != RECORD_APPEND)
        return "a synchronisation is interrupted by another record";
    if (record->type != RECORD_APPEND && record->type != RECORD_INSTALL &&
        record->epoch != rules->scalars.epoch && !next_epoch(rules, record->epoch))
        return "an epoch begins before the one before it has ended";
    switch (record->type) {
    case RECORD_PROMISE:
        return apply_promise(rules, record);
    case RECORD_SYNC:
        return apply_sync(rules, record);
    case RECORD_LEARN:
        return apply_learn(rules, record);
    case RECORD_APPEND:
        return apply_append(rules, &record->entry);
    case RECORD_INSTALL:
        return apply_install(rules, record);
    default:
        return "a record has an unknown type";
    }
}

const char *journal_rules_end(const struct journal_rules *rules)
{
    return rules->pending == 0 ? NULL : "entries of a synchronisation are missing";
}

void journal_rules_forget(struct journal_rules *rules)
{
    free(rules->hashes);
    rules->hashes = NULL;
    rules->hash_capacity = 0;
}
