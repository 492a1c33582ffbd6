// SPDX-License-Identifier: Apache-2.0
// The growth of the live tree while a checkpoint is written.
//
// Writes free pages of the tree. LMDB cannot reuse them while the view of the checkpoint is open, so the tree
// grows. When the view closes, the tree can use these pages, but its file does not shrink. Here are the rules
// for when a checkpoint hurries, and when the node gives it up so that writes keep their room.
//
// A checkpoint that hurries copies its rows without waiting for the disk. One that is given up is
// retried after a second, and a backup that waits for it gets 507. If the journal is four times as
// long as makes a checkpoint due, or cannot grow, the checkpoint is finished even if the node has
// to refuse writes until then.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "storage/state/state.h"

// What the node knows when it opens the view.
struct growth_start {
    struct state_room room; // of the tree
    uint64_t reserve_bytes; // with less room in the tree the node refuses writes
    uint64_t disk_bytes;    // free on the disk of the tree, above its reserve
    bool is_last_resort;    // the node needs this checkpoint even if it has to refuse writes
};

struct growth {
    uint64_t used_bytes;        // by the tree when the view was opened
    uint64_t disk_bytes;        // by which the file of the tree may grow
    uint64_t least_bytes;       // of room in the tree
    uint64_t comfortable_bytes; // likewise; with less, the rows are copied faster
};

enum growth_advice { GROWTH_FINE, GROWTH_HURRY, GROWTH_GIVE_UP };

struct growth growth_begin(const struct growth_start *start);
enum growth_advice growth_look(const struct growth *growth, const struct state_room *room);
