// SPDX-License-Identifier: Apache-2.0
// Limits the growth of the database while a checkpoint is written.
//
// Writes free database pages, but LMDB cannot reuse them while the checkpoint's view is open, so
// the database grows. When the view closes the pages become reusable, but the file does not shrink.
// These pure rules decide when the node cancels a checkpoint to keep space for writes.
//
// A cancelled checkpoint is retried after a second, and a backup that waits for it gets 507. If the
// journal cannot grow, or is four times the length that makes a checkpoint due, the checkpoint
// continues even if the node must refuse writes. It is then cancelled only if the database has used
// half of its reserve.
#pragma once

#include "server/room/rules.h"

// The situation when the view is opened.
struct growth_start {
    struct state_room room; // space in the database
    uint64_t reserve_bytes; // with less free space in the database, writes are refused
    uint64_t disk_bytes;    // free space on the database's disk, above its reserve
    bool is_last_resort;    // the node needs this checkpoint even if it has to refuse writes
};

struct growth {
    uint64_t used_bytes;  // size of the database when the view was opened
    uint64_t disk_bytes;  // how much the database file may grow
    uint64_t least_bytes; // minimum free space in the database
};

// Returns whether the node is full, or may be before its journal has grown by `journal_bytes`.
bool growth_is_tight(const struct room *room, uint64_t journal_bytes);
struct growth growth_begin(const struct growth_start *start);
// Returns whether the database is short of space, but would have enough if the view were closed.
bool growth_is_blocked_by_view(const struct growth *growth, const struct state_room *room);
// Returns whether the view can stay open.
bool growth_is_bearable(const struct growth *growth, const struct state_room *room);
