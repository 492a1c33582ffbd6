// SPDX-License-Identifier: Apache-2.0
// The reader replays the records as recovery does, starting at the segment that holds the wanted
// slot. It buffers the entries from that slot on until they are known to be final.
//
// Only groups whose flush has returned are read. They are never rewritten, so a group that does not
// read back intact is damaged.
#include "storage/durable/journal_read.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/memory.h"
#include "storage/durable/journal_internal.h"

enum {
    READ_AHEAD = 256 << 10, // bytes of one read, unless a group is larger
    FIRST_ENTRIES = 64,
};

struct journal_reader {
    struct journal *journal; // borrowed
    struct failure *damage;  // receives the description of damage; NULL: it is logged

    // The read position.
    uint64_t sequence;      // of the segment
    struct disk_file *file; // NULL: not opened yet
    struct journal_seed seed;
    uint64_t at;    // offset of the next group
    uint64_t flush; // of the previous group; 0: none was read yet
    uint8_t *bytes; // owned: [bytes_at, bytes_at + bytes_length) of the file
    size_t bytes_capacity;
    uint64_t bytes_at;
    size_t bytes_length;

    // The state of the log at that position.
    struct journal_rules rules;
    paxos_slot unseen;     // entries up to here were written before the point where reading began
    paxos_slot final;      // entries up to here will never be replaced
    paxos_slot next;       // first slot that was not returned yet
    struct entry *entries; // owned: the entries from `next` on, with a reference to each value
    size_t count;
    size_t capacity;
};

// ---- Buffered entries --------------------------------------------------------------------------

static void push(struct journal_reader *reader, const struct entry *entry)
{
    if (reader->count == reader->capacity) {
        reader->capacity = reader->capacity > 0 ? 2 * reader->capacity : FIRST_ENTRIES;
        reader->entries =
            memory_realloc(reader->entries, reader->capacity * sizeof *reader->entries);
    }
    reader->entries[reader->count++] = *entry;
}

static void drop_from(struct journal_reader *reader, size_t count)
{
    while (reader->count > count)
        blob_unref(reader->entries[--reader->count].value);
}

// Called after a record other than APPEND. Drops the buffered entries that it truncated, or all of
// them if it installed a checkpoint. This is why entries are buffered until they are decided:
// otherwise a peer could learn a value that no quorum has.
static void follow_cut(struct journal_reader *reader, bool installed)
{
    paxos_slot last = reader->rules.scalars.last;

    if (installed || last < reader->next)
        drop_from(reader, 0);
    else if (last - reader->next + 1 < reader->count)
        drop_from(reader, (size_t)(last - reader->next + 1));
    if (installed || last < reader->unseen)
        reader->unseen = installed ? 0 : last;
}

static const char *take_record(struct journal_reader *reader, const uint8_t *sectors,
                               const struct journal_group *group, uint32_t index, uint64_t *body)
{
    struct paxos_record record;
    uint32_t length;

    journal_group_record(group, index, &record, &length);
    const char *reason = journal_rules_record(&reader->rules, &record);
    if (reason != NULL)
        return reason;
    if (record.type != RECORD_APPEND) {
        follow_cut(reader, record.type == RECORD_INSTALL);
    } else if (record.entry.slot == reader->next + reader->count) {
        reason = journal_group_value(sectors, *body, length, &record.entry);
        push(reader, &record.entry);
    }
    *body += length;
    return reason;
}

static const char *take_records(struct journal_reader *reader, const uint8_t *sectors,
                                const struct journal_group *group)
{
    uint64_t body = journal_group_body_offset(group);
    bool first = !reader->rules.started;
    const char *reason = journal_rules_begin(&reader->rules, &group->scalars, false, false);

    if (first)
        reader->unseen = reader->rules.scalars.last;
    for (uint32_t i = 0; i < group->count && reason == NULL; i++)
        reason = take_record(reader, sectors, group, i, &body);
    if (reason == NULL)
        reason = journal_rules_end(&reader->rules);
    if (group->scalars.decided > reader->final)
        reader->final = group->scalars.decided;
    return reason;
}

// Returns whether the log has gone past the wanted slot without an entry for it.
static bool was_skipped(const struct journal_reader *reader)
{
    return reader->count == 0 && reader->next > reader->unseen &&
           reader->next <= reader->rules.scalars.last;
}

// ---- Groups ------------------------------------------------------------------------------------

static enum error damaged(const struct journal_reader *reader, const char *reason)
{
    char name[JOURNAL_NAME_MAX];
    char quoted[LOG_QUOTED_MAX];

    journal_segment_name(name, reader->sequence, "");
    if (reader->damage != NULL)
        return failure_set(reader->damage, ERROR_CORRUPT, "%s: byte %" PRIu64 ": %s", name,
                           reader->at, reason);
    log_write(LOG_ERROR, "the journal cannot be read back as it was written",
              "file=%s offset=%" PRIu64 " reason=%s", name, reader->at, log_quote(quoted, reason));
    return ERROR_CORRUPT;
}

// Makes sure that the next `need` bytes are in memory. Reads ahead, but not past `end`.
static enum error fill(struct journal_reader *reader, uint64_t need, uint64_t end)
{
    if (reader->at >= reader->bytes_at &&
        reader->at + need <= reader->bytes_at + reader->bytes_length)
        return ERROR_OK;
    uint64_t wanted = need > READ_AHEAD ? need : READ_AHEAD;
    if (wanted > reader->bytes_capacity || reader->bytes_capacity > READ_AHEAD) {
        free(reader->bytes);
        reader->bytes = memory_alloc((size_t)wanted);
        reader->bytes_capacity = (size_t)wanted;
    }
    if (wanted > end - reader->at)
        wanted = end - reader->at;
    reader->bytes_at = reader->at;
    reader->bytes_length = 0;
    enum error error = reader->file->disk->operations->read(reader->file, reader->at, reader->bytes,
                                                            (size_t)wanted);
    if (error == ERROR_OK)
        reader->bytes_length = (size_t)wanted;
    return error == ERROR_CORRUPT ? damaged(reader, "the device cannot read it") : error;
}

// Reads the next group into memory: *sectors points to it.
static enum error load_group(struct journal_reader *reader, uint64_t end, const uint8_t **sectors,
                             struct journal_sector *first)
{
    uint64_t number = reader->at / JOURNAL_SECTOR;
    enum error error = fill(reader, JOURNAL_SECTOR, end);

    if (error != ERROR_OK)
        return error;
    *sectors = reader->bytes + (reader->at - reader->bytes_at);
    if (journal_sector_open(*sectors, &reader->seed, number, first) != JOURNAL_SECTOR_VALID)
        return damaged(reader, "the checksum of a sector is wrong");
    uint64_t bytes = (uint64_t)first->sectors * JOURNAL_SECTOR;
    if (bytes > end - reader->at || (reader->flush != 0 && first->flush != reader->flush + 1))
        return damaged(reader, "an unexpected group is at this offset");
    error = fill(reader, bytes, end);
    if (error != ERROR_OK)
        return error;
    *sectors = reader->bytes + (reader->at - reader->bytes_at);
    if (!journal_group_is_whole(*sectors, bytes, &reader->seed, number, first))
        return damaged(reader, "the checksum of a sector is wrong");
    return ERROR_OK;
}

static enum error read_group(struct journal_reader *reader, uint64_t end)
{
    struct journal_sector first;
    struct journal_group group;
    const uint8_t *sectors;
    const char *reason;

    enum error error = load_group(reader, end, &sectors, &first);
    if (error != ERROR_OK)
        return error;
    if (journal_group_open(sectors, first.sectors, &group, &reason) != ERROR_OK)
        return damaged(reader, reason);
    reason = take_records(reader, sectors, &group);
    journal_group_deinit(&group);
    if (reason != NULL)
        return damaged(reader, reason);
    reader->at += (uint64_t)first.sectors * JOURNAL_SECTOR;
    reader->flush = first.flush;
    return was_skipped(reader) ? ERROR_MISSING : ERROR_OK;
}

// ---- Segments ----------------------------------------------------------------------------------

static void leave_segment(struct journal_reader *reader)
{
    if (reader->file != NULL)
        reader->journal->disk->operations->close(reader->file);
    reader->file = NULL;
}

static void enter_segment(struct journal_reader *reader, uint64_t sequence)
{
    reader->sequence = sequence;
    journal_seed_init(&reader->seed, &reader->journal->identity, sequence);
    reader->at = JOURNAL_HEADER_BYTES;
    reader->bytes_length = 0;
}

static enum error open_segment(struct journal_reader *reader)
{
    struct disk *disk = reader->journal->disk;
    char name[JOURNAL_NAME_MAX];

    journal_segment_name(name, reader->sequence, "");
    return disk->operations->open(disk, name, DISK_READ, &reader->file);
}

// The end of the groups in a skipped segment is unknown, so the reader passes over blocks of zeros.
// If those were a group, the number of the next group shows that.
static enum error read_group_or_zeros(struct journal_reader *reader, uint64_t end)
{
    static const uint8_t zeros[JOURNAL_ALIGNMENT];
    enum error error = fill(reader, sizeof zeros, end);

    if (error != ERROR_OK)
        return error;
    if (reader->at == JOURNAL_HEADER_BYTES ||
        memcmp(reader->bytes + (reader->at - reader->bytes_at), zeros, sizeof zeros) != 0)
        return read_group(reader, end);
    reader->at += sizeof zeros;
    return ERROR_OK;
}

// Reads one group, or moves towards the next. Sets *ended if all durable groups have been read.
static enum error read_next(struct journal_reader *reader, bool *ended)
{
    enum error error = ERROR_OK;
    uint64_t end;
    bool newest;

    if (!journal_segment_extent(reader->journal, reader->sequence, &end, &newest))
        return ERROR_MISSING;
    *ended = reader->at == end && newest;
    if (*ended)
        return ERROR_OK;
    if (reader->at == end) {
        leave_segment(reader);
        enter_segment(reader, reader->sequence + 1);
        return ERROR_OK;
    }
    if (reader->file == NULL)
        error = open_segment(reader);
    if (error != ERROR_OK)
        return error;
    return reader->sequence < reader->journal->first_replayed ? read_group_or_zeros(reader, end)
                                                              : read_group(reader, end);
}

// ---- Public functions --------------------------------------------------------------------------

enum error journal_reader_open(struct journal *journal, paxos_slot from,
                               struct journal_reader **reader)
{
    uint64_t sequence = journal_segment_of(journal, from);

    ASSERT(from > 0);
    if (sequence == 0)
        return ERROR_MISSING;
    *reader = memory_zalloc(sizeof **reader);
    (*reader)->journal = journal;
    (*reader)->next = from;
    enter_segment(*reader, sequence);
    return ERROR_OK;
}

void journal_reader_close(struct journal_reader *reader)
{
    if (reader == NULL)
        return;
    leave_segment(reader);
    drop_from(reader, 0);
    free(reader->entries);
    free(reader->bytes);
    free(reader);
}

paxos_slot journal_reader_slot(const struct journal_reader *reader)
{
    return reader->next;
}

// Returns how many entries are ready for the caller. Sets *full if reading further would not add
// any.
static size_t count_ready(const struct journal_reader *reader, paxos_slot executed, size_t capacity,
                          size_t bytes_max, bool *full)
{
    paxos_slot to = reader->final < executed ? reader->final : executed;
    size_t count = 0;
    size_t bytes = 0;

    while (count < reader->count && count < capacity && reader->next + count <= to) {
        bytes += reader->entries[count].value->length;
        if (count > 0 && bytes > bytes_max)
            break;
        count++;
    }
    *full = count == capacity || bytes > bytes_max || reader->next + count > executed;
    return count;
}

enum error journal_reader_next(struct journal_reader *reader, paxos_slot executed,
                               struct entry *entries, size_t capacity, size_t bytes_max,
                               size_t *count)
{
    enum error error = ERROR_OK;
    bool ended = false;
    bool full;

    ASSERT(capacity > 0);
    *count = count_ready(reader, executed, capacity, bytes_max, &full);
    while (!full && !ended && error == ERROR_OK) {
        error = read_next(reader, &ended);
        if (ended && reader->final < executed)
            reader->final = executed;
        *count = count_ready(reader, executed, capacity, bytes_max, &full);
    }
    if (error == ERROR_OK && ended && *count == 0)
        error = ERROR_MISSING;
    if (error != ERROR_OK || *count == 0) {
        *count = 0;
        return error;
    }
    ASSERT(reader->entries[0].slot == reader->next);
    memcpy(entries, reader->entries, *count * sizeof *entries);
    reader->count -= *count;
    memmove(reader->entries, reader->entries + *count, reader->count * sizeof *entries);
    reader->next += *count;
    return ERROR_OK;
}

// ---- Skipped segments --------------------------------------------------------------------------

static enum error check_segment(struct journal *journal, const struct journal_segment *segment,
                                struct failure *damage)
{
    struct journal_reader reader = {.journal = journal, .damage = damage, .next = UINT64_MAX};

    enter_segment(&reader, segment->sequence);
    enum error error = open_segment(&reader);
    bool is_open = error == ERROR_OK;
    while (error == ERROR_OK && reader.at < journal->segment_bytes)
        error = read_group_or_zeros(&reader, journal->segment_bytes);
    if (error == ERROR_OK && reader.flush != segment->last_flush)
        error = damaged(&reader, "groups are missing at the end");
    else if (!is_open || (error != ERROR_OK && error != ERROR_CORRUPT))
        error = damaged(&reader, "it cannot be read");
    leave_segment(&reader);
    free(reader.bytes);
    return error;
}

enum error journal_check_skipped(struct journal *journal)
{
    struct journal_segment segment;
    struct failure damage;

    if (!journal_take_unchecked(journal, &segment))
        return ERROR_MISSING;
    enum error error = check_segment(journal, &segment, &damage);
    if (error != ERROR_OK)
        journal_damage_log_covered(&damage);
    return error;
}
