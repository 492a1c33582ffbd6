// SPDX-License-Identifier: Apache-2.0
// Finds the oldest segments that a start need not read, from the first group of each segment.
//
// A segment is skipped if a checkpoint holds all that the log had at the head of the next one. So
// recovery sees the journal that journal_trim would have left. Skipping ends before a segment with
// anything irregular, so that recovery reads that one and reports it.
#include "storage/durable/journal_internal.h"

// Reads the header and the first group into `bytes`. Returns whether both are intact.
static bool read_first_group(struct journal *journal, uint64_t sequence, struct disk_file *file,
                             uint8_t *bytes, struct journal_sector *first)
{
    const struct disk_operations *operations = journal->disk->operations;
    const uint64_t number = JOURNAL_HEADER_BYTES / JOURNAL_SECTOR;
    uint8_t *sectors = bytes + JOURNAL_HEADER_BYTES;
    struct journal_seed seed;
    struct failure ignored;
    uint64_t size;

    journal_seed_init(&seed, &journal->identity, sequence);
    if (operations->size(file, &size) != ERROR_OK || size != journal->segment_bytes ||
        operations->read(file, 0, bytes, JOURNAL_HEADER_BYTES + JOURNAL_SECTOR) != ERROR_OK ||
        journal_header_check(bytes, &journal->identity, sequence, size, &ignored) != ERROR_OK ||
        journal_sector_open(sectors, &seed, number, first) != JOURNAL_SECTOR_VALID)
        return false;
    const uint64_t length = (uint64_t)first->sectors * JOURNAL_SECTOR;
    return length <= size - JOURNAL_HEADER_BYTES &&
           operations->read(file, JOURNAL_HEADER_BYTES, sectors, (size_t)length) == ERROR_OK &&
           journal_group_is_whole(sectors, length, &seed, number, first);
}

// What the journal had before a segment.
struct head {
    paxos_slot slot;
    uint64_t flush;
};

static bool read_head(struct journal *journal, uint64_t sequence, uint8_t *bytes, struct head *head)
{
    struct disk *disk = journal->disk;
    char name[JOURNAL_NAME_MAX];
    struct journal_sector first;
    struct journal_group group;
    struct disk_file *file;
    const char *reason;

    journal_segment_name(name, sequence, "");
    if (disk->operations->open(disk, name, DISK_READ, &file) != ERROR_OK)
        return false;
    bool intact = read_first_group(journal, sequence, file, bytes, &first);
    disk->operations->close(file);
    if (!intact || journal_group_open(bytes + JOURNAL_HEADER_BYTES, first.sectors, &group,
                                      &reason) != ERROR_OK)
        return false;
    *head = (struct head){.slot = group.scalars.last, .flush = first.flush - 1};
    journal_group_deinit(&group);
    return true;
}

// The slots in the table need not be exact. A reader that begins before a segment finds the entries
// that it replaces, and journal_trim needs only the slot at which the next segment begins.
size_t journal_skip_covered(struct journal *journal, const struct journal_handler *handler,
                            uint8_t *bytes)
{
    struct journal_segment *segments = journal->segments;
    struct head before, after;
    size_t count = 0;

    if (!read_head(journal, segments[0].sequence, bytes, &before))
        return 0;
    while (count + 1 < journal->segment_count &&
           read_head(journal, segments[count + 1].sequence, bytes, &after) &&
           handler->is_covered(handler->context, after.slot)) {
        segments[count].bytes = journal->segment_bytes - JOURNAL_HEADER_BYTES;
        segments[count].lowest = before.slot + 1;
        segments[count].highest = after.slot;
        segments[count].last_flush = after.flush;
        before = after;
        count++;
    }
    journal->first_replayed = segments[count].sequence;
    return count;
}

bool journal_take_unchecked(struct journal *journal, struct journal_segment *segment)
{
    bool found = false;

    pthread_mutex_lock(&journal->table);
    for (size_t i = 0; !found && journal->segments[i].sequence < journal->first_replayed; i++) {
        *segment = journal->segments[i];
        found = segment->last_flush != 0;
        journal->segments[i].last_flush = 0;
    }
    pthread_mutex_unlock(&journal->table);
    return found;
}
