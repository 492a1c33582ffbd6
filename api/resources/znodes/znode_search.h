// SPDX-License-Identifier: Apache-2.0
// ?contains in the listing of a subtree: finds the text in a znode's name or value, and limits the
// work per page. In all functions, node->name is the full path.
#pragma once

#include "api/wire/json_writer.h"
#include "base/needle.h"
#include "storage/view/view.h"

struct search {
    struct needle needle;
    uint64_t deadline_ns;
    size_t znodes; // visited for this page
    size_t bytes;  // total size of their values and names
    // The result of the last search_matches:
    bool in_path;
    bool in_value;
    struct needle_match match; // the first one in the value
};

// Starts the search for one page. `text` is as for needle_init.
void search_begin(struct search *search, const void *text, size_t length);
// Counts the znode, and returns whether the page's limits on time and bytes allow searching it. The
// first znode is always allowed. The size of a denied znode is not counted, because the end of the
// page would reveal it.
bool search_admits(struct search *search, const struct znode *node, bool denied);
// Returns whether the znode contains the text. `node` must include its value, and the client must
// be allowed to read it.
bool search_matches(struct search *search, const struct znode *node);
// Writes "in_path", "line" and "excerpt" for the znode that has just matched.
void search_write_members(const struct search *search, struct json_writer *json,
                          const struct znode *node);
