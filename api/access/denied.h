// SPDX-License-Identifier: Apache-2.0
// The member "denied" of a reply: the znodes at and below which the rule of visible.h hides
// something. It has only the topmost ones, whose names the user may see.
//
// If it named a znode only while a lock or a change is hidden there, it would reveal that activity.
// So a reply first searches its subtree. The search is bounded. To cover a larger subtree too, the
// reply notes each item that it drops although the user may read it by its path.
#pragma once

#include "api/access/visible.h"
#include "api/wire/json_writer.h"

// A zeroed struct is empty. It keeps only the first 100 paths, or about 4 kB.
struct denied {
    struct buffer paths; // each ends with a NUL
    uint32_t count;
    uint32_t searched; // znodes
    bool withheld;     // a former access list hides a change; its path may be secret
};

void denied_deinit(struct denied *denied);
// Adds a path whose name the user may see, unless it is at or below one that was added.
void denied_add(struct denied *denied, const char *path, size_t length);
void denied_remove(struct denied *denied, const char *path, size_t length);
// Adds the topmost znode that hides `path` from the top, if there is one.
void denied_note(struct denied *denied, const struct principal *principal, struct view *view,
                 size_t top_length, const char *path, size_t length);
// Like visible_name, for a list that has no top (see visible_top_length). Notes the path if it is
// hidden, although the user's grants cover it.
bool denied_admits(struct denied *denied, const struct principal *principal, struct view *view,
                   const char *path, size_t length);
// Searches the top, and with `recursive` its subtree. Errors: those of view_tree, except NO_NODE.
enum error denied_search(struct denied *denied, const struct principal *principal,
                         struct view *view, const char *top, size_t top_length, bool recursive);
// Searches for a list that has no top. Errors: as denied_search; NO_AUTH (access lists hide all
// that the user's grants cover).
enum error denied_search_anywhere(struct denied *denied, const struct principal *principal,
                                  struct view *view);
// Writes the member "denied", unless it is empty, and "withheld" if it is true.
void denied_write(const struct denied *denied, struct json_writer *json);
