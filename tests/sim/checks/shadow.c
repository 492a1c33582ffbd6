// SPDX-License-Identifier: Apache-2.0
// A second, minimal implementation of the journal's records.
#include "tests/sim/checks/shadow.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/durable/journal_format.h"
#include "tests/lib/disk_fake.h"

void shadow_deinit(struct shadow *shadow)
{
    free(shadow->hashes);
    free(shadow->gone);
    *shadow = (struct shadow){0};
}

void shadow_copy(struct shadow *to, const struct shadow *from)
{
    size_t count = from->last - from->base;

    free(to->hashes);
    free(to->gone);
    *to = *from;
    to->gone = memory_alloc((from->gone_count + 1) * sizeof *to->gone);
    if (from->gone_count > 0)
        memcpy(to->gone, from->gone, from->gone_count * sizeof *to->gone);
    to->capacity = count + 1;
    to->hashes = memory_alloc(to->capacity * sizeof *to->hashes);
    if (count > 0)
        memcpy(to->hashes, from->hashes, count * sizeof *to->hashes);
}

static struct hash128 hash_at(const struct shadow *shadow, paxos_slot slot)
{
    return slot == shadow->base ? shadow->base_hash : shadow->hashes[slot - shadow->base - 1];
}

static bool append(struct shadow *shadow, const struct entry *entry)
{
    if (entry->slot != shadow->last + 1 ||
        !hash128_equal(entry->prev_hash, hash_at(shadow, shadow->last)))
        return false;
    if (shadow->last - shadow->base == shadow->capacity) {
        shadow->capacity = shadow->capacity * 2 + 64;
        shadow->hashes = memory_realloc(shadow->hashes, shadow->capacity * sizeof *shadow->hashes);
    }
    shadow->hashes[shadow->last - shadow->base] = entry->hash;
    shadow->last = entry->slot;
    return true;
}

// Truncates the log. Below the base the hash cannot be checked, because those segments are gone.
static bool keep(struct shadow *shadow, const struct paxos_record *record)
{
    if (record->slot < shadow->promised_last)
        shadow->promised_last = record->slot;
    if (record->slot < shadow->base) {
        shadow->base = shadow->last = record->slot;
        shadow->base_hash = record->hash;
        return true;
    }
    if (record->slot > shadow->last || !hash128_equal(hash_at(shadow, record->slot), record->hash))
        return false;
    shadow->last = record->slot;
    return true;
}

static void raise_promise(struct shadow *shadow, struct ballot ballot)
{
    if (ballot_compare(ballot, shadow->promised) <= 0)
        return;
    shadow->promised = ballot;
    shadow->promised_last = shadow->last;
    shadow->gone_count = 0;
}

// A LEARN may drop entries only if the first of them differs from the decided value.
static bool append_any(struct shadow *shadow, const struct entry *entry)
{
    bool learns_what_it_drops = shadow->drops && hash128_equal(shadow->dropped, entry->hash);

    shadow->drops = false;
    return !learns_what_it_drops && append(shadow, entry);
}

// Saves the entries from `from` on in `gone`, before they are removed.
static void take_away(struct shadow *shadow, paxos_slot from)
{
    if (from < shadow->base)
        from = shadow->base;
    if (from < shadow->promised_last)
        from = shadow->promised_last;
    if (from > shadow->last)
        return;
    size_t count = (size_t)(shadow->last - from + 1);
    shadow->gone =
        memory_realloc(shadow->gone, (shadow->gone_count + count) * sizeof *shadow->gone);
    for (paxos_slot slot = from; slot <= shadow->last; slot++)
        shadow->gone[shadow->gone_count++] =
            (struct shadow_gone){.slot = slot, .hash = hash_at(shadow, slot)};
}

static bool learn(struct shadow *shadow, const struct paxos_record *record)
{
    shadow->drops = record->slot >= shadow->base && record->slot < shadow->last;
    if (shadow->drops) {
        shadow->dropped = hash_at(shadow, record->slot + 1);
        take_away(shadow, record->slot + 1);
    }
    if (!keep(shadow, record))
        return false;
    raise_promise(shadow, record->ballot);
    return true;
}

// A checkpoint must not be installed if the log agrees with it at its slot.
static bool install(struct shadow *shadow, const struct paxos_record *record)
{
    if (record->slot >= shadow->base && record->slot <= shadow->last &&
        hash128_equal(hash_at(shadow, record->slot), record->hash))
        return false;
    shadow->drops = false;
    take_away(shadow, shadow->base);
    shadow->base = shadow->last = record->slot;
    shadow->base_hash = record->hash;
    if (record->slot < shadow->promised_last)
        shadow->promised_last = record->slot;
    raise_promise(shadow, record->ballot);
    return true;
}

// A SYNC must not drop entries of a log that already has its ballot.
static bool sync(struct shadow *shadow, const struct paxos_record *record)
{
    if (ballot_compare(record->ballot, shadow->promised) < 0 ||
        (ballot_compare(record->ballot, shadow->log_ballot) == 0 && record->slot < shadow->last))
        return false;
    shadow->promised = shadow->log_ballot = record->ballot;
    shadow->promised_last = record->slot;
    shadow->gone_count = 0;
    return keep(shadow, record);
}

// The log's ballot from an earlier epoch does not count in the new one.
static void enter_epoch(struct shadow *shadow, uint64_t epoch)
{
    if (epoch <= shadow->epoch)
        return;
    if (shadow->epoch != 0)
        shadow->log_ballot = (struct ballot){0};
    shadow->epoch = epoch;
}

bool shadow_record(struct shadow *shadow, const struct paxos_record *record)
{
    enter_epoch(shadow, record->epoch);
    switch ((enum record_type)record->type) {
    case RECORD_PROMISE:
        if (ballot_compare(record->ballot, shadow->promised) < 0)
            return false;
        raise_promise(shadow, record->ballot);
        return true;
    case RECORD_APPEND:
        return append_any(shadow, &record->entry);
    case RECORD_SYNC:
        return sync(shadow, record);
    case RECORD_LEARN:
        return learn(shadow, record);
    case RECORD_INSTALL:
        return install(shadow, record);
    }
    return false;
}

static enum error read_start(void *context, const struct paxos_scalars *scalars,
                             struct failure *failure)
{
    struct shadow *shadow = context;
    paxos_slot covered = shadow->covered;

    (void)failure;
    shadow_deinit(shadow);
    shadow->covered = covered;
    shadow->epoch = scalars->epoch;
    shadow->promised = scalars->promised;
    shadow->promised_last = scalars->last;
    shadow->log_ballot = scalars->log_ballot;
    shadow->base = shadow->last = scalars->last;
    shadow->base_hash = scalars->last_hash;
    shadow->decided = scalars->decided;
    return ERROR_OK;
}

static enum error read_record(void *context, const struct paxos_record *record,
                              struct failure *failure)
{
    struct shadow *shadow = context;

    if (shadow_record(shadow, record))
        return ERROR_OK;
    return failure_set(failure, ERROR_CORRUPT,
                       "record type %u slot %lu entry slot %lu does not fit the records before it",
                       record->type, record->slot, record->entry.slot);
}

static enum error read_group_end(void *context, paxos_slot decided, struct failure *failure)
{
    struct shadow *shadow = context;

    (void)failure;
    if (decided > shadow->decided)
        shadow->decided = decided;
    return ERROR_OK;
}

static bool is_covered(void *context, paxos_slot slot)
{
    const struct shadow *shadow = context;

    return slot <= shadow->covered;
}

enum error shadow_read(struct shadow *shadow, struct disk *disk, const struct identity *identity,
                       uint32_t segment_bytes, paxos_slot covered, struct failure *failure)
{
    struct journal_handler handler = {.context = shadow,
                                      .start = read_start,
                                      .record = read_record,
                                      .group_end = read_group_end,
                                      .is_covered = is_covered};
    struct disk *copy = disk_fake_clone(disk);
    struct journal *journal = NULL;

    shadow_deinit(shadow);
    shadow->covered = covered;
    enum error error =
        journal_open_sized(copy, identity, &handler, segment_bytes, &journal, failure);
    journal_close(journal);
    disk_fake_free(copy);
    return error;
}

bool shadow_equal(const struct shadow *a, const struct shadow *b)
{
    return a->epoch == b->epoch && ballot_compare(a->promised, b->promised) == 0 &&
           ballot_compare(a->log_ballot, b->log_ballot) == 0 && a->last == b->last &&
           hash128_equal(hash_at(a, a->last), hash_at(b, b->last));
}

bool shadow_holds(const struct shadow *shadow, paxos_slot slot, struct hash128 hash)
{
    if (slot > shadow->last)
        return false;
    return slot <= shadow->base || hash128_equal(hash_at(shadow, slot), hash);
}

bool shadow_shows(const struct shadow *shadow, paxos_slot slot, struct hash128 hash)
{
    return slot >= shadow->base && slot <= shadow->last &&
           hash128_equal(hash_at(shadow, slot), hash);
}

bool shadow_held(const struct shadow *shadow, paxos_slot slot, struct hash128 hash)
{
    if (shadow_shows(shadow, slot, hash))
        return true;
    for (size_t i = 0; i < shadow->gone_count; i++) {
        if (shadow->gone[i].slot == slot && hash128_equal(shadow->gone[i].hash, hash))
            return true;
    }
    return false;
}
