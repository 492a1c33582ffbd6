// SPDX-License-Identifier: Apache-2.0
// A copy of a subtree in memory: what is exported, imported and compared. Paths are relative to
// its top, whose own path is "".
#pragma once

#include "cli/call.h"
#include "cli/json.h"

enum { COPY_SHOWN_MAX = 20 }; // znodes or files that a message names one by one

struct item {
    char *path;           // "" or "/a/b"
    char *file;           // that it was read from; NULL: none
    const char *left_out; // why the copy does not have its value; NULL: it is not left out
    struct buffer value;
    struct json_object *acl; // see acl.h. Owned
    int64_t stamp;           // the condition of a change: the mzxid, or the version in ZooKeeper
    int64_t aversion;        // the same for its access list
    int64_t sequence;        // how many children it has had; 0: none, or not known
    int64_t ttl_ms;          // 0: none
    int64_t announced;       // children that its line says it has
    int64_t children;        // that the copy has; counted only for lines
    int64_t created;         // children that a plan creates
    bool container;
    bool live;    // ephemeral, a lock or a member; always left out
    bool implied; // a parent that the source does not mention
    bool valued;  // false: the source says nothing about the value
    bool null;    // it has no value, which is not an empty one
    bool exact;   // the source can tell null from empty
    bool typed;   // the source tells how it ends: ttl_ms and container
};

// Sorted so that all items below an item follow it directly. A zeroed copy is empty.
struct copy {
    struct item *items; // owned
    size_t count;
    size_t capacity;
    bool has_lists;   // the source has access lists
    bool all_lists;   // and an item without one is open to everybody; otherwise its list is unknown
    char *lack;       // why the copy is not whole; NULL: nothing is known to be missing. Owned
    const char *last; // path after which it may have been cut off unnoticed; NULL: none
};

void copy_deinit(struct copy *copy);
// Finds an item, or adds it. Pointers to items are valid until the next one is added.
struct item *copy_put(struct copy *copy, const char *path);
// Adds an item at the end; copy_sort has to follow. Requires that it is not there.
struct item *copy_append(struct copy *copy, const char *path);
void copy_sort(struct copy *copy);
void copy_add_parents(struct copy *copy);
void copy_keep_only(struct copy *copy, bool (*keeps)(const struct item *item));
void copy_drop_lists(struct copy *copy);
// Both return NULL if there is none.
struct item *copy_find(const struct copy *copy, const char *path);
struct item *copy_parent(const struct copy *copy, const char *path);
// Whether the source has the item itself: it is neither left out nor implied. False for NULL.
bool copy_is_named(const struct item *item);
size_t copy_count_named(const struct copy *copy, size_t from);
// Names on standard error what is left out, except live items.
void copy_tell_left_out(const struct copy *copy, const char *top);

int copy_compare(const char *a, const char *b);
// Whether `path` is `top` or below it.
bool copy_is_below(const char *path, const char *top);
// Whether a path that a server has sent is safe as the name of a file and at a terminal.
bool copy_can_have(const char *path);
// A path as people type it, in the form that goes before paths of items: "" or "/a". Free it.
char *copy_top(const char *typed);
// Writes the whole path of an item into the buffer, and returns it.
const char *copy_path(struct buffer *into, const char *top, const char *path);
