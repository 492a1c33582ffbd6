// SPDX-License-Identifier: Apache-2.0
// Chooses the changes of a fold that a summary is about, and groups them. A *batch* is a deed
// (history_deed.h) that deletes a znode and its child, or has at least BATCH_CHANGES changes.
#pragma once

#include "api/resources/history/history_deed.h"
#include "api/resources/history/history_fold.h"

enum { BATCH_CHANGES = 10 };

struct batch {
    struct deed deed;
    const struct fold_change *head; // its item: the change with the shortest path
    bool deletes_subtree;
    bool listed;  // it is a batch, and ?contains accepts it as a whole
    bool growing; // private: earlier deletions may join it
};

struct batches {
    struct batch_mark {
        uint32_t batch; // its number, from 1; 0: none
        bool chosen;    // the change matters, is in the period, and ?contains accepts it
    } *marks;           // one for each change of the fold
    uint64_t unsure;    // the newest zxid whose run may begin in the fold's unread changes; 0: none
    struct buffer storage;
};

// `start_ms` is the start of the period. Its end is in the request.
void batches_find(struct batches *batches, const struct fold *fold, uint64_t start_ms);
void batches_deinit(struct batches *batches);
// Returns the listed batch that has the change with this index, or NULL.
const struct batch *batches_of(const struct batches *batches, size_t index);
