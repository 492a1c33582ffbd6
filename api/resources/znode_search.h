// SPDX-License-Identifier: Apache-2.0
// `contains` in a listing of a subtree: whether a znode has the text, where it has it, and when a
// page has done enough work. In all functions node->name is the path.
#pragma once

#include "api/json_writer.h"
#include "base/needle.h"
#include "storage/state/state.h"

struct search {
    struct needle needle;
    uint64_t deadline_ns;
    size_t znodes; // that this page has come to
    size_t bytes;  // of their values and names
    // The result of the last search_matches:
    bool in_path;
    bool in_value;
    struct needle_match match; // the first one in the value
};

// Starts the work of one page. The text is as for needle_init.
void search_begin(struct search *search, const void *text, size_t length);
// Counts the znode, and returns whether the page still has time and room for it. The first znode
// always fits. The size of a denied znode has no effect, because the page's end would reveal it.
bool search_admits(struct search *search, const struct znode *node, bool denied);
// Requires a znode with its value, which the client may read.
bool search_matches(struct search *search, const struct znode *node);
// Writes "in_path", "line" and "excerpt" for the znode that has just matched.
void search_write_members(const struct search *search, struct json_writer *json,
                          const struct znode *node);
