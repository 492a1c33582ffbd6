// SPDX-License-Identifier: Apache-2.0
// A timeline lists the histories of a subtree, in the order that its caller prefers.
#pragma once

#include "storage/view/history.h"

struct timeline {
    struct view *view;
    struct history_info histories[PASTS_MAX + 2];
    size_t count;
};

#define TIMELINE_ORDER(...) ((const enum history_kind[]){__VA_ARGS__, 0})
// Lists the histories of the kinds in `order` that exist for the subtree at `path`. `order` ends
// with 0, and names each kind at most once. Call timeline_deinit even if it fails. Errors: CORRUPT.
enum error timeline_open(struct timeline *timeline, struct view *view, const char *path,
                         size_t length, const enum history_kind *order);
void timeline_deinit(struct timeline *timeline);

// Returns the first history that has all changes of the subtree from `zxid` on, or NULL.
const struct history_info *timeline_reaching(const struct timeline *timeline, uint64_t zxid);
// Returns the zxid after which the timeline has all changes of the subtree, or UINT64_MAX.
uint64_t timeline_from(const struct timeline *timeline);
// Like history_since, with the histories that go back that far. Sets *position to 0 if none does.
enum error timeline_since(const struct timeline *timeline, uint64_t time_ms, uint64_t *position);
// Visits the changes after the zxid `after` and up to `until`, one history after the other. They
// include those of other subtrees, and those before a gap that it does not cover. After the default
// history, it reads only up to that one's `from`. Changes can still occur twice: see
// timeline_repeats. Errors: CORRUPT.
enum error timeline_read(const struct timeline *timeline, uint64_t after, uint64_t until,
                         history_visit visit, void *context);
// Returns whether an earlier history of the timeline covers the zxid and path of this change.
bool timeline_repeats(const struct timeline *timeline, const struct history_change *change);

enum history_loss {
    LOSS_NONE,    // a kept history has the whole command, or there is no such history
    LOSS_SUBTREE, // none has it, nor the older changes of its subtree
    LOSS_ALL,     // the default history has also lost the older changes of all other subtrees
};
// Finds out whether one kept history has all changes of a command on znodes, which has succeeded at
// `zxid`. Errors: CORRUPT.
enum error view_find_loss(struct view *view, struct command command, uint64_t zxid,
                          enum history_loss *loss);

// Reads a znode and its value as they were just after `zxid`. Errors: NO_NODE, NO_AUTH,
// HISTORY_GONE (not recorded, too long ago, or erased), CORRUPT.
enum error view_get_at(struct view *view, const char *path, size_t length, uint64_t zxid,
                       struct znode *node);
