// SPDX-License-Identifier: Apache-2.0
// Opens a journal: reads and replays its groups, and distinguishes a clean end and a torn tail from
// damage.
//
// At most one group is ever written but not yet flushed. It directly follows the last complete
// group, or starts the next segment if it does not fit. So after the last complete group n there
// may be only zeros (a clean end), or zeros and valid sectors of an incomplete group n+1 at that
// position (a torn tail). A torn group's flush never returned, so no promise depends on it.
// Everything else is damage.
//
// Damage is harmless if a checkpoint holds the same data. Each group's head has the acceptor's
// whole state before that group, except for the entries. So after the damage, the journal is read
// as if it began there.
#include "storage/durable/journal_internal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/memory.h"

enum {
    UNREADABLE_MAX = 16, // unreadable blocks per file; with more, the whole file counts as damaged
    UNREADABLE_BYTE = 0xff,
};

struct recovery {
    struct journal *journal;
    const struct journal_handler *handler;
    struct failure *failure;
    uint8_t *bytes;  // the whole current segment
    size_t index;    // of that segment in the table
    uint32_t cut_at; // offset at which its file ends
    char name[JOURNAL_NAME_MAX];
    struct journal_seed seed;

    uint64_t next_flush; // 0: not known before the first group
    uint64_t boot_count; // of the last group
    // Free bytes in the previous segment; a group that fits there cannot start this one.
    uint64_t previous_rest;
    bool started; // handler.start was called
    bool ended;   // a torn group was found: only zeros may follow

    size_t used_count; // segments up to the one that holds the last group
    uint64_t position; // offset after the last group
    bool torn;         // a torn group was found, at this location:
    uint64_t torn_sequence;
    uint64_t torn_at;
    uint64_t torn_bytes;
    uint64_t stray_sequence; // segment with a bad block in unused space; 0: none
    uint64_t stray_at;
    uint64_t stray_end;

    bool lost;             // damage was found, and no intact group after it yet
    struct failure damage; // description of that damage
};

// ---- One file ----------------------------------------------------------------------------------

static enum error io_failure(struct recovery *recovery, enum error error)
{
    return failure_set(recovery->failure, error, "%s: %s", recovery->name,
                       error == ERROR_CORRUPT ? "it cannot be read" : error_entry(error)->title);
}

// Reads a segment file. Unreadable blocks and a missing end are filled with bytes that fail the
// sector checksum, so that the other sectors can still be used.
static enum error read_blocks(struct recovery *recovery, struct disk_file *file, uint64_t size)
{
    const struct disk_operations *operations = file->disk->operations;
    uint32_t length = recovery->journal->segment_bytes;
    unsigned unreadable = 0;

    recovery->cut_at =
        size < length ? (uint32_t)size / JOURNAL_ALIGNMENT * JOURNAL_ALIGNMENT : length;
    memset(recovery->bytes + recovery->cut_at, UNREADABLE_BYTE, length - recovery->cut_at);
    enum error error = operations->read(file, 0, recovery->bytes, recovery->cut_at);
    if (error != ERROR_CORRUPT)
        return error;
    for (uint32_t at = 0; at < recovery->cut_at && unreadable <= UNREADABLE_MAX;
         at += JOURNAL_ALIGNMENT) {
        error = operations->read(file, at, recovery->bytes + at, JOURNAL_ALIGNMENT);
        if (error != ERROR_OK && error != ERROR_CORRUPT)
            return error;
        if (error == ERROR_CORRUPT)
            memset(recovery->bytes + at, UNREADABLE_BYTE, JOURNAL_ALIGNMENT);
        unreadable += error == ERROR_CORRUPT;
    }
    return unreadable > UNREADABLE_MAX ? ERROR_CORRUPT : ERROR_OK;
}

// Checks the segment's header. A damaged one is tolerated in a segment that may hold groups,
// because their checksums prove which journal they belong to.
static enum error check_header(const struct recovery *recovery, uint64_t size)
{
    struct journal *journal = recovery->journal;
    uint64_t sequence = journal->segments[recovery->index].sequence;
    enum error error = journal_header_check(recovery->bytes, &journal->identity, sequence, size,
                                            recovery->failure);

    if (error != ERROR_CORRUPT || recovery->index > recovery->used_count)
        return error;
    if (size == journal->segment_bytes && journal_header_is_damaged(recovery->bytes)) {
        log_write(LOG_WARNING, "the header of a journal file is damaged; continuing without it",
                  "file=%s", recovery->name);
        return ERROR_OK;
    }
    return size < journal->segment_bytes
               ? journal_header_check(recovery->bytes, &journal->identity, sequence,
                                      journal->segment_bytes, recovery->failure)
               : error;
}

static enum error read_segment(struct recovery *recovery, struct disk_file *file)
{
    const struct disk_operations *operations = file->disk->operations;
    struct journal *journal = recovery->journal;
    uint64_t size = 0;

    // Sync first: the node must act only on data that is on the device, not just in a cache.
    enum error error = operations->sync(file);
    if (error == ERROR_OK)
        error = operations->size(file, &size);
    if (error == ERROR_OK && size < JOURNAL_HEADER_BYTES)
        return failure_set(recovery->failure, ERROR_CORRUPT,
                           "%s: has only %" PRIu64 " bytes, less than a segment's header",
                           recovery->name, size);
    if (error == ERROR_OK)
        error = read_blocks(recovery, file, size);
    if (error != ERROR_OK)
        return io_failure(recovery, error);
    if (size != journal->segment_bytes &&
        journal_header_check(recovery->bytes, &journal->identity,
                             journal->segments[recovery->index].sequence, size,
                             recovery->failure) == ERROR_OK)
        return failure_set(recovery->failure, ERROR_FOREIGN,
                           "%s: is a segment of %" PRIu64 " bytes; this program uses %u",
                           recovery->name, size, journal->segment_bytes);
    return check_header(recovery, size);
}

static enum error load_segment(struct recovery *recovery, size_t index)
{
    struct journal *journal = recovery->journal;
    uint64_t sequence = journal->segments[index].sequence;
    struct disk_file *file;

    recovery->index = index;
    journal_segment_name(recovery->name, sequence, "");
    journal_seed_init(&recovery->seed, &journal->identity, sequence);
    enum error error =
        journal->disk->operations->open(journal->disk, recovery->name, DISK_WRITE, &file);
    if (error == ERROR_MISSING)
        return failure_set(recovery->failure, ERROR_CORRUPT,
                           "%s: is missing, though there are segments before and after it",
                           recovery->name);
    if (error != ERROR_OK)
        return io_failure(recovery, error);
    error = read_segment(recovery, file);
    journal->disk->operations->close(file);
    return error;
}

static enum journal_sector_state sector_at(struct recovery *recovery, uint64_t at,
                                           struct journal_sector *sector)
{
    return journal_sector_open(recovery->bytes + at, &recovery->seed, at / JOURNAL_SECTOR, sector);
}

// ---- Replay of an intact group -----------------------------------------------------------------

static enum error group_failure(struct recovery *recovery, uint64_t at, const char *reason)
{
    return failure_set(recovery->failure, ERROR_CORRUPT,
                       "%s: byte %" PRIu64 ": flush %" PRIu64 " has valid checksums, but %s",
                       recovery->name, at, recovery->next_flush, reason);
}

// Decodes, checks and reports one record; *body is the payload offset of its value.
static enum error replay_record(struct recovery *recovery, uint64_t at,
                                const struct journal_group *group, uint32_t index, uint64_t *body)
{
    const uint8_t *sectors = recovery->bytes + at;
    struct journal_segment *segment = &recovery->journal->segments[recovery->index];
    struct paxos_record record;
    const char *reason = NULL;
    uint32_t length;

    journal_group_record(group, index, &record, &length);
    if (record.type == RECORD_APPEND) {
        reason = journal_group_value(sectors, *body, length, &record.entry);
        *body += length;
        journal_segment_note(segment, record.entry.slot);
    }
    if (reason == NULL)
        reason = journal_rules_record(&recovery->journal->rules, &record);
    enum error error = reason != NULL ? group_failure(recovery, at, reason)
                                      : recovery->handler->record(recovery->handler->context,
                                                                  &record, recovery->failure);
    blob_unref(record.entry.value);
    return error;
}

static enum error replay_start(struct recovery *recovery, const struct paxos_scalars *scalars)
{
    if (recovery->started)
        return ERROR_OK;
    recovery->started = true;
    return recovery->handler->start(recovery->handler->context, scalars, recovery->failure);
}

// Returns the group's decided mark, lowered to exclude slots that its own records may replace.
// Returns 0 if the group installs a checkpoint, because its mark may then refer to the checkpoint's
// history.
static paxos_slot settled_slot(const struct journal_group *group)
{
    paxos_slot settled = group->scalars.decided;
    struct paxos_record record;
    uint32_t length;

    for (uint32_t i = 0; i < group->count; i++) {
        journal_group_record(group, i, &record, &length);
        bool cuts = record.type == RECORD_SYNC || record.type == RECORD_LEARN;
        if (cuts && record.slot < settled)
            settled = record.slot;
        if (record.type == RECORD_INSTALL)
            settled = 0;
    }
    return settled;
}

static enum error replay_begin(struct recovery *recovery, const struct journal_group *group)
{
    const struct journal_handler *handler = recovery->handler;
    enum error error = replay_start(recovery, &group->scalars);

    if (error != ERROR_OK || handler->group_begin == NULL)
        return error;
    return handler->group_begin(handler->context, settled_slot(group), recovery->failure);
}

static enum error replay_records(struct recovery *recovery, uint64_t at,
                                 const struct journal_group *group)
{
    struct journal_rules *rules = &recovery->journal->rules;
    bool is_first = recovery->next_flush == 1;
    uint64_t body = journal_group_body_offset(group);
    const char *reason = journal_rules_begin(rules, &group->scalars, is_first, true);

    if (reason != NULL)
        return group_failure(recovery, at, reason);
    enum error error = replay_begin(recovery, group);
    for (uint32_t i = 0; i < group->count && error == ERROR_OK; i++)
        error = replay_record(recovery, at, group, i, &body);
    if (error != ERROR_OK)
        return error;
    reason = journal_rules_end(rules);
    if (reason != NULL)
        return group_failure(recovery, at, reason);
    return recovery->handler->group_end(recovery->handler->context, group->scalars.decided,
                                        recovery->failure);
}

static enum error replay_group(struct recovery *recovery, uint64_t at, uint64_t sectors)
{
    struct journal_group group;
    const char *reason;

    if (journal_group_open(recovery->bytes + at, sectors, &group, &reason) != ERROR_OK)
        return group_failure(recovery, at, reason);
    enum error error = replay_records(recovery, at, &group);
    journal_group_deinit(&group);
    return error;
}

// ---- Distinguishing intact, torn and damaged groups --------------------------------------------

// Returns NULL if the sector can belong to the next group, which begins at `base`. Otherwise
// returns the reason why not.
static const char *check_group_sector(const struct recovery *recovery, uint64_t base,
                                      const struct journal_sector *sector)
{
    uint64_t bytes = (uint64_t)sector->sectors * JOURNAL_SECTOR;

    if (sector->flush == 0 || sector->sectors == 0 ||
        sector->sectors % JOURNAL_BLOCK_SECTORS != 0 ||
        bytes > recovery->journal->segment_bytes - base)
        return "its number or size is impossible";
    if (base == JOURNAL_HEADER_BYTES && bytes <= recovery->previous_rest)
        return "it would have fitted into the segment before";
    if (sector->boot_count < recovery->boot_count)
        return "it was written by an earlier start than the group before it";
    if (sector->boot_count >= recovery->journal->identity.boot_count)
        return "the file \"identity\" does not know of the start that wrote it";
    return NULL;
}

// Replays groups from offset *at on, and leaves *at at the first offset that does not hold the next
// intact group.
static enum error replay_groups(struct recovery *recovery, uint64_t *at)
{
    struct journal_segment *segment = &recovery->journal->segments[recovery->index];
    struct journal_sector first;
    enum error error = ERROR_OK;

    while (error == ERROR_OK && *at < recovery->journal->segment_bytes &&
           journal_group_is_whole(recovery->bytes + *at, recovery->journal->segment_bytes - *at,
                                  &recovery->seed, *at / JOURNAL_SECTOR, &first)) {
        if (recovery->next_flush == 0)
            recovery->next_flush = first.flush;
        if (first.flush != recovery->next_flush)
            break;
        const char *complaint = check_group_sector(recovery, *at, &first);
        if (complaint != NULL)
            return group_failure(recovery, *at, complaint);
        error = replay_group(recovery, *at, first.sectors);
        uint64_t bytes = (uint64_t)first.sectors * JOURNAL_SECTOR;
        *at += bytes;
        segment->bytes += bytes;
        recovery->boot_count = first.boot_count;
        recovery->next_flush++;
        recovery->used_count = recovery->index + 1;
        recovery->position = *at;
    }
    return error;
}

// Describes the sector at `bad`, which is neither zero nor valid. `base` is where the next group
// begins.
static enum error bad_sector(struct recovery *recovery, uint64_t base, uint64_t bad)
{
    char damage[JOURNAL_DAMAGE_MAX];
    struct journal_sector sector;

    if (bad >= recovery->cut_at)
        return failure_set(recovery->failure, ERROR_CORRUPT,
                           "%s: byte %" PRIu64 ": the file ends here, and should have %u bytes",
                           recovery->name, bad, recovery->journal->segment_bytes);
    for (uint64_t at = base; at < recovery->journal->segment_bytes; at += JOURNAL_SECTOR) {
        if (sector_at(recovery, at, &sector) != JOURNAL_SECTOR_VALID)
            continue;
        if (sector.flush != recovery->next_flush ||
            at - base != (uint64_t)sector.index * JOURNAL_SECTOR ||
            check_group_sector(recovery, base, &sector) != NULL ||
            bad - base >= (uint64_t)sector.sectors * JOURNAL_SECTOR)
            break;
        struct journal_extent extent = {
            .sectors = recovery->bytes + base,
            .first_number = base / JOURNAL_SECTOR,
            .count = sector.sectors,
            .seed = &recovery->seed,
        };
        journal_damage_describe(&extent, damage);
        return failure_set(recovery->failure, ERROR_CORRUPT,
                           "%s: byte %" PRIu64 ": the checksum of a sector of flush %" PRIu64
                           " is wrong; %s",
                           recovery->name, bad, recovery->next_flush, damage);
    }
    return failure_set(recovery->failure, ERROR_CORRUPT,
                       "%s: byte %" PRIu64 ": the checksum of a sector is wrong", recovery->name,
                       bad);
}

// Checks that a valid sector after the last intact group, which ends at `base`, belongs to a torn
// tail.
static enum error check_torn_sector(struct recovery *recovery, uint64_t base, uint64_t at,
                                    const struct journal_sector *sector)
{
    const char *complaint;

    if (recovery->ended || sector->flush != recovery->next_flush)
        return failure_set(recovery->failure, ERROR_CORRUPT,
                           "%s: byte %" PRIu64 ": flush %" PRIu64 " is here, but flush %" PRIu64
                           " before it is missing or incomplete",
                           recovery->name, at, sector->flush, recovery->next_flush);
    if (at - base != (uint64_t)sector->index * JOURNAL_SECTOR || sector->index >= sector->sectors)
        complaint = "it is at the wrong offset";
    else
        complaint = check_group_sector(recovery, base, sector);
    uint64_t bytes = (uint64_t)sector->sectors * JOURNAL_SECTOR;
    if (complaint == NULL && recovery->torn &&
        (bytes != recovery->torn_bytes || sector->boot_count != recovery->boot_count))
        complaint = "its sectors contradict each other";
    if (complaint != NULL)
        return failure_set(recovery->failure, ERROR_CORRUPT,
                           "%s: byte %" PRIu64 ": a sector of flush %" PRIu64
                           " has a valid checksum, but %s",
                           recovery->name, at, sector->flush, complaint);
    recovery->torn = true;
    recovery->torn_sequence = recovery->journal->segments[recovery->index].sequence;
    recovery->torn_at = base;
    recovery->torn_bytes = bytes;
    recovery->boot_count = sector->boot_count;
    return ERROR_OK;
}

// Records a bad block, or a missing end of the file, for repair if it is in unused space. The space
// is unused if a whole block of zeros follows the last group. Only one such range is repaired,
// because more suggest a real fault. Returns whether the sector at `at` is in that range.
static bool note_stray(struct recovery *recovery, uint64_t base, uint64_t at)
{
    static const uint8_t zeros[JOURNAL_ALIGNMENT];
    uint64_t sequence = recovery->journal->segments[recovery->index].sequence;
    uint64_t block = at / JOURNAL_ALIGNMENT * JOURNAL_ALIGNMENT;
    uint64_t end =
        at < recovery->cut_at ? block + JOURNAL_ALIGNMENT : recovery->journal->segment_bytes;

    if (memcmp(recovery->bytes + base, zeros, sizeof zeros) != 0)
        return false;
    if (recovery->stray_sequence != 0)
        return recovery->stray_sequence == sequence && recovery->stray_end == end;
    recovery->stray_sequence = sequence;
    recovery->stray_at = block;
    recovery->stray_end = end;
    return true;
}

// Checks every sector after the last intact group of the segment.
static enum error classify_rest(struct recovery *recovery, uint64_t base)
{
    struct journal_sector sector;
    enum error error = ERROR_OK;

    for (uint64_t at = base; at < recovery->journal->segment_bytes && error == ERROR_OK;
         at += JOURNAL_SECTOR) {
        enum journal_sector_state state = sector_at(recovery, at, &sector);
        if (state == JOURNAL_SECTOR_BAD && !note_stray(recovery, base, at))
            error = bad_sector(recovery, base, at);
        else if (state == JOURNAL_SECTOR_VALID)
            error = check_torn_sector(recovery, base, at, &sector);
    }
    return error;
}

// Used if the journal was trimmed and its first remaining group is not intact. Takes that group's
// number from the first readable sector, for the error message.
static void guess_flush(struct recovery *recovery)
{
    struct journal_sector sector;

    for (uint64_t at = JOURNAL_HEADER_BYTES; at < recovery->journal->segment_bytes;
         at += JOURNAL_SECTOR)
        if (sector_at(recovery, at, &sector) == JOURNAL_SECTOR_VALID) {
            recovery->next_flush = sector.flush;
            return;
        }
}

// Checks the rest of the segment after the last intact group, which ends at `at`.
static enum error check_rest(struct recovery *recovery, uint64_t at)
{
    bool without_beginning = recovery->next_flush == 0;

    if (without_beginning)
        guess_flush(recovery);
    enum error error = classify_rest(recovery, at);
    if (error == ERROR_OK && without_beginning)
        return failure_set(recovery->failure, ERROR_CORRUPT,
                           "%s: byte %" PRIu64
                           ": the oldest segment begins without a whole group, "
                           "though segments before it were removed",
                           recovery->name, at);
    return error;
}

// ---- Resuming after damage ---------------------------------------------------------------------

static void note_damage(struct recovery *recovery)
{
    if (!recovery->lost)
        recovery->damage = *recovery->failure;
    recovery->lost = true;
    recovery->torn = recovery->ended = false;
    recovery->stray_sequence = 0;
    recovery->previous_rest = 0;
}

// Returns whether a checkpoint holds everything that the log had before this group.
static bool is_covered(struct recovery *recovery, uint64_t at, const struct journal_sector *first)
{
    const struct journal_handler *handler = recovery->handler;
    struct journal_group group;
    const char *reason;

    if (handler->is_covered == NULL ||
        journal_group_open(recovery->bytes + at, first->sectors, &group, &reason) != ERROR_OK)
        return false;
    bool covered = handler->is_covered(handler->context, group.scalars.last);
    journal_group_deinit(&group);
    return covered;
}

static void resume_after_damage(struct recovery *recovery, uint64_t at, uint64_t flush)
{
    struct journal *journal = recovery->journal;

    journal_damage_log_covered(&recovery->damage);
    journal_rules_forget(&journal->rules);
    journal->rules = (struct journal_rules){0};
    journal->segments[recovery->index].bytes = at - JOURNAL_HEADER_BYTES;
    journal->damaged = true;
    recovery->next_flush = flush;
    recovery->started = false;
    recovery->lost = false;
}

// Finds the next intact group after damage. Errors: MISSING (there is none in this segment),
// CORRUPT (it depends on lost data).
static enum error find_whole(struct recovery *recovery, uint64_t *at)
{
    uint64_t end = recovery->journal->segment_bytes;
    struct journal_sector first;

    while (*at < end && !journal_group_is_whole(recovery->bytes + *at, end - *at, &recovery->seed,
                                                *at / JOURNAL_SECTOR, &first))
        *at += JOURNAL_ALIGNMENT;
    if (*at >= end)
        return ERROR_MISSING;
    if (*at == JOURNAL_HEADER_BYTES && recovery->started && first.flush == recovery->next_flush)
        recovery->lost = false; // the damage was after the previous segment's last group
    else if (first.flush >= recovery->next_flush && is_covered(recovery, *at, &first))
        resume_after_damage(recovery, *at, first.flush);
    else
        return ERROR_CORRUPT;
    return ERROR_OK;
}

// ---- The whole journal -------------------------------------------------------------------------

// Replays from *at up to the end of the segment or the next damage. After damage, first searches
// for an intact group.
static enum error scan_from(struct recovery *recovery, uint64_t *at)
{
    enum error error = recovery->lost ? find_whole(recovery, at) : ERROR_OK;

    if (error == ERROR_OK && !recovery->ended)
        error = replay_groups(recovery, at);
    if (error != ERROR_OK)
        return error;
    if (check_rest(recovery, *at) != ERROR_OK) {
        note_damage(recovery);
        *at += JOURNAL_ALIGNMENT;
        return ERROR_OK;
    }
    recovery->ended |= recovery->torn;
    recovery->previous_rest = recovery->journal->segment_bytes - *at;
    return ERROR_OK;
}

static enum error scan_segment(struct recovery *recovery)
{
    uint64_t at = JOURNAL_HEADER_BYTES;
    enum error error;

    do
        error = scan_from(recovery, &at);
    while (error == ERROR_OK && recovery->lost);
    return error == ERROR_MISSING ? ERROR_OK : error;
}

static uint64_t largest_group(void)
{
    return journal_group_sectors(JOURNAL_GROUP_RECORDS_MAX, JOURNAL_GROUP_BYTES_MAX) *
           JOURNAL_SECTOR;
}

// Loads a segment, and recreates it if it is damaged but was never used. A segment is entered only
// when the previous one has a group, so a segment after an empty one is unused.
static enum error load_or_replace(struct recovery *recovery, size_t index)
{
    struct journal *journal = recovery->journal;
    enum error error = load_segment(recovery, index);

    // It is also unused if even the largest group would still have fitted into the previous
    // segment.
    bool unused = index > recovery->used_count ||
                  (index == recovery->used_count && recovery->previous_rest >= largest_group());
    if (error != ERROR_CORRUPT || !unused || recovery->lost)
        return error;
    log_write(LOG_WARNING, "an unused journal file is damaged; recreating it", "file=%s",
              recovery->name);
    error = journal_segment_make(journal->disk, &journal->identity,
                                 journal->segments[index].sequence, journal->segment_bytes);
    return error != ERROR_OK ? io_failure(recovery, error) : load_segment(recovery, index);
}

// Handles damage that no checkpoint covers: fails, unless `up_to_damage` is set.
static enum error end_at_damage(struct recovery *recovery)
{
    char quoted[LOG_QUOTED_MAX];

    if (!recovery->handler->up_to_damage) {
        *recovery->failure = recovery->damage;
        return ERROR_CORRUPT;
    }
    log_write(LOG_WARNING, "the journal is damaged; ignoring everything after the damage",
              "reason=%s", log_quote(quoted, recovery->damage.text));
    if (recovery->next_flush == 0)
        recovery->next_flush = 1;
    return ERROR_OK;
}

static enum error scan_segments(struct recovery *recovery)
{
    struct journal *journal = recovery->journal;
    const struct journal_handler *handler = recovery->handler;
    const size_t first =
        handler->skips_covered ? journal_skip_covered(journal, handler, recovery->bytes) : 0;
    enum error error = ERROR_OK;

    recovery->used_count = first + 1;
    recovery->position = JOURNAL_HEADER_BYTES;
    recovery->next_flush = journal->segments[first].sequence == 1 ? 1 : 0;
    for (size_t i = first; i < journal->segment_count && error == ERROR_OK; i++) {
        error = load_or_replace(recovery, i);
        if (error == ERROR_OK) {
            error = scan_segment(recovery);
        } else if (error == ERROR_CORRUPT) {
            note_damage(recovery); // the next segment shows whether its data is needed
            error = ERROR_OK;
        }
    }
    if (recovery->lost && (error == ERROR_OK || error == ERROR_CORRUPT))
        error = end_at_damage(recovery);
    if (error != ERROR_OK)
        return error;
    const struct paxos_scalars none = {0};
    recovery->failure->text[0] = '\0'; // clears the message about harmless damage
    return replay_start(recovery, &none);
}

static enum error write_zeros(struct recovery *recovery, uint64_t sequence, uint64_t from,
                              uint64_t to)
{
    struct disk *disk = recovery->journal->disk;
    size_t length = (size_t)(to - from);
    struct disk_file *file;

    journal_segment_name(recovery->name, sequence, "");
    enum error error = disk->operations->open(disk, recovery->name, DISK_WRITE, &file);
    if (error != ERROR_OK)
        return io_failure(recovery, error);
    uint8_t *zeros = memory_zalloc(length);
    error = disk->operations->write(file, from, zeros, length);
    free(zeros);
    if (error == ERROR_OK)
        error = disk->operations->sync(file);
    disk->operations->close(file);
    return error == ERROR_OK ? ERROR_OK : io_failure(recovery, error);
}

// Zeroes the remains of a group whose flush never returned. The next group gets the same number and
// perhaps the same position, and a mix of their sectors would look like damage at the next start.
// This function and repair_stray destroy data, so the range must come after everything that was
// replayed.
static enum error repair_torn(struct recovery *recovery)
{
    if (!recovery->torn)
        return ERROR_OK;
    uint64_t newest = recovery->journal->segments[recovery->used_count - 1].sequence;
    ASSERT(recovery->torn_sequence > newest ||
           (recovery->torn_sequence == newest && recovery->torn_at >= recovery->position));
    enum error error = write_zeros(recovery, recovery->torn_sequence, recovery->torn_at,
                                   recovery->torn_at + recovery->torn_bytes);
    if (error == ERROR_OK)
        log_write(LOG_INFO, "discarded an incomplete write at the end of the journal",
                  "file=%s offset=%" PRIu64 " bytes=%" PRIu64, recovery->name, recovery->torn_at,
                  recovery->torn_bytes);
    return error;
}

static enum error repair_stray(struct recovery *recovery)
{
    if (recovery->stray_sequence == 0)
        return ERROR_OK;
    enum error error =
        write_zeros(recovery, recovery->stray_sequence, recovery->stray_at, recovery->stray_end);
    if (error == ERROR_OK)
        log_write(LOG_WARNING, "cleared a damaged part of the journal that was never used",
                  "file=%s offset=%" PRIu64 " bytes=%" PRIu64, recovery->name, recovery->stray_at,
                  recovery->stray_end - recovery->stray_at);
    return error;
}

static enum error open_newest(struct recovery *recovery)
{
    struct journal *journal = recovery->journal;
    uint64_t sequence = journal->segments[recovery->used_count - 1].sequence;

    ASSERT(recovery->next_flush > 0);
    journal->used_count = recovery->used_count;
    journal->position = recovery->position;
    journal->flush = recovery->next_flush - 1;
    journal_seed_init(&journal->seed, &journal->identity, sequence);
    journal_segment_name(recovery->name, sequence, "");
    enum error error =
        journal->disk->operations->open(journal->disk, recovery->name, DISK_BLOCKS, &journal->file);
    return error == ERROR_OK ? ERROR_OK : io_failure(recovery, error);
}

enum error journal_recover(struct journal *journal, const struct journal_handler *handler,
                           struct failure *failure)
{
    struct recovery recovery = {.journal = journal, .handler = handler, .failure = failure};
    enum error error = journal_list(journal, failure);

    if (error != ERROR_OK)
        return error;
    recovery.bytes = memory_alloc_huge(journal->segment_bytes);
    error = scan_segments(&recovery);
    free(recovery.bytes);
    journal_rules_forget(&journal->rules);
    if (error == ERROR_OK)
        error = repair_torn(&recovery);
    if (error == ERROR_OK)
        error = repair_stray(&recovery);
    if (error == ERROR_OK)
        error = open_newest(&recovery);
    return error;
}
