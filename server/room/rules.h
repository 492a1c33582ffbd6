// SPDX-License-Identifier: Apache-2.0
// Pure rules for the room of one node: whether it is full, what still fits, and what frees space.
// Three places can be full, and each keeps a reserve for what the node must still do then.
#pragma once

#include "server/host/database_space.h"

enum {
    ROOM_RELIEF_BYTES = 1 << 20, // freeing less is not worth the work
    JOURNAL_SPARES = 2,          // segments that a node keeps ready
};

// What measure.h finds out. All sizes are in bytes.
struct room_facts {
    // Space to keep free, in addition to what is known to be needed. For the database, at most a
    // quarter of its total space.
    uint64_t reserve;
    uint64_t segment;        // the size of a journal segment
    uint64_t missing_spares; // a number of segments
    bool shares_disk;        // the database and the checkpoints share a file system
    // A checkpoint's view is open, and is closed if writes need the pages that it holds.
    bool view_yields;
    uint64_t written;   // of the next checkpoint, on the disk already
    uint64_t uncounted; // in use, although the file system reports it as free
    uint64_t disk_free, journal_free;
    struct state_room database;
    struct database_usage usage;
};

struct room_place {
    const char *name;
    const char *action; // what an operator can do if it is full
    uint64_t free, reserve;
    uint64_t spare; // what it can still take
    uint64_t lacks; // what must be freed; 0: it is not full
};

// A zeroed struct is a node that is not full.
struct room {
    struct room_facts facts;
    struct room_place disk;     // reserves the next checkpoint and the missing spare segments
    struct room_place journal;  // may have a disk of its own; reserves one more segment
    struct room_place database; // on its file system or at --map-size; reserves the largest delete
    bool full;
    bool map_full;             // the reason is --map-size
    bool near;                 // a place is not full yet, but close to it
    uint64_t command_bytes;    // the node is not full before it has executed so much more
    uint64_t checkpoint_bytes; // estimate for the next checkpoint
};

struct room room_judge(const struct room_facts *facts, const struct room *before);
// Returns the first place that is full. Requires that the node is full.
const struct room_place *room_full_place(const struct room *room);
// Returns the free space of the database above which its exact value does not matter.
uint64_t room_plenty(const struct room_facts *facts);
// Returns the free space that the database keeps below --map-size.
uint64_t room_database_reserve(const struct room_facts *facts);

// ---- What fits ---------------------------------------------------------------------------------

bool room_fits_checkpoint(const struct room *room);
bool room_wants_spares(const struct room *room);
// Returns whether the database can take back the disk space of the pages that it has released.
bool room_fits_free_pages(const struct room *room);
// Returns the free bytes that an export must leave in the data directory.
uint64_t room_left_by_exports(const struct room *room);

struct room_need {
    uint64_t disk, database;
};
// Returns the free bytes that another node's checkpoint needs, if `missing` of its `bytes` are
// still to come.
struct room_need room_for_transfer(uint64_t reserve, uint64_t bytes, uint64_t missing);

// ---- What frees space --------------------------------------------------------------------------
// `relief` is what the next checkpoint would free.

// Returns whether the file system of the checkpoints lacks space.
bool room_is_disk_short(const struct room *room);
bool room_wants_free_pages(const struct room *room);
bool room_wants_one_checkpoint(const struct room *room);
// Requires room_is_disk_short.
bool room_wants_new_checkpoint(const struct room *room, uint64_t relief);
// Returns the size to which the histories must shrink so that the node has room. Returns UINT64_MAX
// if that would not suffice, or would cost a recorded history.
uint64_t room_old_bytes_to_keep(const struct room *room, uint64_t relief);
