// SPDX-License-Identifier: Apache-2.0
// What the listings of a view share. Private to storage/.
#pragma once

#include "storage/state/state_internal.h"

struct view {
    struct view *next; // in state->idle
    struct state *state;
    struct transaction transaction;
    struct state_position position;
    const struct principal *reader; // NULL: a stranger
    bool lists_known;               // whether there are any:
    bool has_lists;
    struct buffer data;        // of a node whose data is in chunks
    struct buffer path;        // of the node that a tree listing is at
    struct buffer levels;      // of a tree listing: the nodes above it
    struct buffer changes;     // of a zxid whose changes stand in several rows
    struct buffer change_path; // of the change that is visited
    struct buffer near_path;   // that view_hides has looked up last,
    struct buffer near_steps;  // and the znodes above it: u64 id, u32 length of the path
};

// Fills in everything but the name. The data is borrowed from the row or the view's buffer.
enum error view_describe(struct view *view, const struct spot *spot, const char *path,
                         size_t length, bool with_data, struct znode *node);
// Whether the reader has one of these permissions by this list.
bool view_permits(const struct view *view, struct acl acl, const char *path, size_t length,
                  uint32_t permissions);
// Whether he may not read a znode by the list that it had then, or by the one that it has now if it is still there.
enum error view_hides(struct view *view, const char *path, size_t length, struct acl then,
                      bool *hidden);
