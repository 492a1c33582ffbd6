// SPDX-License-Identifier: Apache-2.0
// Reads the kept histories.
#pragma once

#include "storage/state/history.h"
#include "storage/view/view.h"

struct kept_history {
    uint64_t id;
    uint64_t from;      // the history is complete after this zxid
    uint64_t bytes;     // the size of its changes
    size_t path_length; // of the subtree's root, which is a prefix of the path
};

// Finds the chosen history that covers the path. Errors: MISSING, CORRUPT.
enum error view_past_of(struct view *view, const char *path, size_t length,
                        struct kept_history *history);
// Visits all chosen histories. `top` has history->path_length bytes. Errors: CORRUPT.
typedef void (*recorded_visit)(void *context, const struct kept_history *history, const char *top);
enum error view_recorded_pasts(struct view *view, recorded_visit visit, void *context);
// Finds the default history. Errors: MISSING (it has not recorded its first change), CORRUPT.
enum error view_default_past(struct view *view, struct kept_history *history);
// Visits the changes of a history after a zxid, in order and without values, until `visit` returns
// false. Errors: CORRUPT.
typedef bool (*past_visit)(void *context, const struct past_change *change);
enum error view_past_changes(struct view *view, uint64_t history, uint64_t after, past_visit visit,
                             void *context);
// Reads the change that precedes this zxid and index, without its value. Errors: MISSING (it is not
// after the zxid `after`), CORRUPT.
enum error view_past_before(struct view *view, uint64_t history, uint64_t after, uint64_t zxid,
                            uint32_t index, struct past_change *change);
// Like view_history_since, for a kept history.
enum error view_past_since(struct view *view, const struct kept_history *history, uint64_t time_ms,
                           uint64_t *position, bool *complete);
// Reads one change of a history, with its value. Errors: CORRUPT.
enum error view_past_change(struct view *view, uint64_t history, uint64_t zxid, uint32_t index,
                            struct past_change *change);
// Reads a znode and its value as they were just after `zxid`. Errors: NO_NODE, NO_AUTH,
// HISTORY_GONE (not recorded, too long ago, or erased), CORRUPT.
enum error view_get_at(struct view *view, const char *path, size_t length, uint64_t zxid,
                       struct znode *node);
