// SPDX-License-Identifier: Apache-2.0
// Decides whether a node is full. Three places can be, and each keeps a reserve for what the node
// must still do then:
//
// - the data directory: for the next checkpoint and the missing spare segments;
// - the journal, which may have a disk of its own: for one more segment;
// - the database, on its file system or at --map-size: for the largest delete.
//
// Thread: maintenance.
#pragma once

#include "server/host/database_space.h"
#include "storage/durable/journal.h"

enum { JOURNAL_SPARES = 2 };

// The result of a check.
struct room {
    bool full;            // writes must be refused
    bool map_full;        // the reason is --map-size
    uint64_t spare_bytes; // how much the node can still store before it is full
    uint64_t disk_free_bytes;
    const char *place;  // if full: what is full
    const char *action; // if full: what an operator can do
    struct database_usage usage;
};

// The owner sets the first six fields, and zeroes the rest.
struct space {
    struct disk *disk;
    struct journal *journal;
    struct live *live;
    // Space to keep free, in addition to what is known to be needed. For the database, at most a
    // quarter of its total space.
    uint64_t reserve_bytes;
    bool shares_disk; // the database and the checkpoints share a file system
    // A checkpoint's view is open, and is closed if writes need the pages that it holds.
    bool view_yields;
    // As of the last check:
    struct database_usage usage;
    bool disk_full, journal_full, database_full, map_full;
    bool near;                 // not full yet, but close to it
    bool journal_logged;       // `journal_full` was logged, so its end is logged too
    uint64_t checkpoint_bytes; // estimate for the next checkpoint
    uint64_t available, journal_available;
    uint64_t disk_reserve, live_reserve;
    uint64_t disk_spare;                 // free bytes above the reserve
    uint64_t disk_lacks, database_lacks; // what must be freed before writes resume
    // For file systems that report used space late:
    uint64_t period_ns;     // time of the last sample; 0: none
    uint64_t period_bytes;  // size of the database at that time
    uint64_t counted_bytes; // its size one period earlier
};

// Measures all three places, and logs each change. `written`: the bytes of the next checkpoint that
// are on the disk already.
struct room space_check(struct space *space, uint64_t written);
bool space_is_full(const struct space *space);
// Returns how much must be freed before writes resume.
uint64_t space_lacks(const struct space *space);
uint64_t space_missing_spares(const struct space *space);
// Returns the size to which the histories must shrink so that writes resume. Returns UINT64_MAX if
// that would not suffice, or would cost a recorded history. `relief`: what the next checkpoint
// frees anyway.
uint64_t space_old_bytes_to_keep(const struct space *space, uint64_t relief);
