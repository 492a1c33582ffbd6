// SPDX-License-Identifier: Apache-2.0
// Declarations shared by the parts of the journal. Private to storage/durable/journal*.c.
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "storage/durable/journal_format.h"
#include "storage/durable/journal_rules.h"

// For a segment that recovery has skipped, see journal_skip.c: `bytes` includes the zeros after its
// groups, and the slots are those between its head and the next.
struct journal_segment {
    uint64_t sequence;
    uint64_t bytes;    // of its groups
    paxos_slot lowest; // lowest and highest slot of its entries; 0 if it has none
    paxos_slot highest;
    uint64_t
        last_flush; // that a skipped segment must end with; 0 once it is checked, and for others
};

struct journal {
    struct disk *disk; // borrowed
    struct identity identity;
    uint32_t segment_bytes;
    uint64_t first_replayed; // recovery has skipped the segments with lower sequences

    // Owned by the journal thread.
    struct disk_file *file; // newest segment in use
    struct journal_seed seed;
    uint64_t position; // offset of the next group in that file
    uint64_t flush;    // sequence of the last group, 0 = none yet
    struct journal_rules rules;
    uint8_t *sectors; // from mmap; the group being built
    size_t sectors_capacity;
    struct buffer head;
    bool (*wait)(void); // see journal_wait_when_full

    atomic_int failed; // enum error: the first error, see journal_latch

    pthread_mutex_t table;            // guards what follows
    struct journal_segment *segments; // oldest first, without gaps; the spares come last
    size_t segment_count;
    size_t used_count; // segments up to the newest in use; at least 1
    bool damaged;      // see journal_is_damaged
    uint64_t appended_bytes;
    uint64_t flushes;

    pthread_mutex_t making; // held while a segment is created; taken before `table`
};

// ---- journal_segments.c ------------------------------------------------------------------------

// Creates a segment file, which is durable on return. Leaves no partial file if the disk is full.
enum error journal_segment_make(struct disk *disk, const struct identity *identity,
                                uint64_t sequence, uint32_t segment_bytes);
// Creates one more spare if there are fewer than `wanted`. Sets *enough if none was needed.
enum error journal_spare_make(struct journal *journal, unsigned wanted, bool *enough);
// Appends a segment to the table. Thread: must hold `table`, unless the journal is not shared yet.
void journal_table_add(struct journal *journal, uint64_t sequence);
// Records that a segment holds an entry for this slot. Thread: as for journal_table_add.
void journal_segment_note(struct journal_segment *segment, paxos_slot slot);
// Returns the segment where a reader of `slot` must begin: the one with the final version of its
// entry, if there is any. Returns 0 if that was trimmed. Thread: any.
uint64_t journal_segment_of(struct journal *journal, paxos_slot slot);
// Sets *end to the file offset up to which the segment's groups are durable, and *newest to whether
// more groups may follow in it. Returns false if the segment was trimmed. Thread: any.
bool journal_segment_extent(struct journal *journal, uint64_t sequence, uint64_t *end,
                            bool *newest);
// Stores `error` in `failed` if it is the journal's first. Returns `error`.
enum error journal_latch(struct journal *journal, enum error error);

// ---- journal_directory.c -----------------------------------------------------------------------

// Fills the table with the segments in the directory, including those missing between them. Creates
// the first one if the node has never had a journal. Errors, described in `failure`: CORRUPT (all
// segments are missing, or more than 1000 in a row), IO, DISK_FULL.
enum error journal_list(struct journal *journal, struct failure *failure);

// ---- journal_skip.c ----------------------------------------------------------------------------

// Returns the number of oldest segments that recovery need not read, and fills in their entries of
// the table. `bytes` is scratch memory of the size of a segment.
size_t journal_skip_covered(struct journal *journal, const struct journal_handler *handler,
                            uint8_t *bytes);
// Copies the entry of the oldest skipped segment that is not checked yet, and marks it as checked.
// Returns false if there is none. Thread: any.
bool journal_take_unchecked(struct journal *journal, struct journal_segment *segment);

// ---- journal_recovery.c ------------------------------------------------------------------------

// Lists and replays the segments, repairs a torn tail, and opens the newest segment in use.
enum error journal_recover(struct journal *journal, const struct journal_handler *handler,
                           struct failure *failure);

// ---- journal_damage.c --------------------------------------------------------------------------

// The sectors that a flush group should occupy in a segment.
struct journal_extent {
    const uint8_t *sectors; // the first sector
    uint64_t first_number;  // number of that sector in the file
    uint64_t count;         // number of sectors
    struct journal_seed *seed;
};
enum { JOURNAL_DAMAGE_MAX = 200 };
// Writes a clause that says which slots the group holds, and which of their values are in
// unreadable sectors. Uses whichever of the two heads is intact.
void journal_damage_describe(const struct journal_extent *extent, char text[JOURNAL_DAMAGE_MAX]);
// Logs damage that loses nothing.
void journal_damage_log_covered(const struct failure *damage);
