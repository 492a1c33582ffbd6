// SPDX-License-Identifier: Apache-2.0
// An in-memory copy of a subtree, for export, import and diff. Paths are relative to the top of the
// subtree, whose own path is "".
#pragma once

#include "cli/client/call.h"
#include "cli/text/json.h"

enum { COPY_SHOWN_MAX = 20 }; // the most znodes or files that messages list individually

#define COPY_DENIED "access to it was denied" // a value of item.left_out

struct item {
    char *path;           // "" or "/a/b"
    char *file;           // the file that it was read from; NULL: none
    const char *left_out; // why the copy lacks its value; NULL: it is not left out
    struct buffer value;
    size_t unread;           // size of a file that was too large to be read; 0: it is not
    struct json_object *acl; // see acl.h. Owned
    int64_t stamp;           // precondition for a change: the mzxid, or ZooKeeper's version
    int64_t aversion;        // precondition for a change of the access list
    int64_t sequence;        // how many children it has ever had; 0: none, or unknown
    int64_t ttl_ms;          // 0: none
    int64_t announced;       // number of children according to its JSON line
    int64_t children;        // number of children in the copy; counted only for JSON lines
    int64_t created;         // number of children that the plan creates
    bool container;
    bool live;    // ephemeral, lock entry or group member; always left out
    bool implied; // a parent that the source does not mention
    bool valued;  // false: the source says nothing about the value
    bool null;    // the value is null, which differs from empty
    bool exact;   // the source distinguishes null from empty
    bool typed;   // the source gives the znode's type: ttl_ms and container
};

// A line of an export's access lists that matches no file. The strings are owned.
struct stray {
    char *file; // the file that has the line
    char *own;  // the path in the line
    char *path; // the path that its item would have; NULL: it is outside the copy
};

// Items are sorted so that the descendants of an item follow it directly. A zeroed copy is empty.
struct copy {
    struct item *items; // owned
    size_t count;
    size_t capacity;
    bool has_lists;       // the source has access lists
    bool all_lists;       // an item without a list is open to all; if false, its list is unknown
    bool doubtful;        // a warning has said that it may not be what its author meant
    char *lack;           // why the copy is incomplete; NULL: nothing is known to be missing. Owned
    const char *last;     // path after which the input may be truncated unnoticed; NULL: none
    struct stray *strays; // owned
    size_t stray_count;
    char *above;     // the record of an export that the source is part of; NULL: none. Owned
    bool whole_keys; // the paths are keys of Consul or etcd, and the user has named no prefix
    struct json_object *index; // for copy_gather: path to position; NULL: the items are sorted
};

void copy_deinit(struct copy *copy);
// Finds an item, or adds it. Pointers to items are valid until the next one is added.
struct item *copy_put(struct copy *copy, const char *path);
// Appends an item, which must not exist yet. Call copy_sort afterwards.
struct item *copy_append(struct copy *copy, const char *path);
// Like copy_put, but fast in any order, and an item keeps its position. Call copy_sort afterwards.
struct item *copy_gather(struct copy *copy, const char *path);
void copy_sort(struct copy *copy);
void copy_add_parents(struct copy *copy);
void copy_keep_only(struct copy *copy, bool (*keeps)(const struct item *item));
void copy_drop_lists(struct copy *copy);
void copy_add_stray(struct copy *copy, const char *file, const char *own, const char *path);
// Both return NULL if there is none.
struct item *copy_find(const struct copy *copy, const char *path);
struct item *copy_parent(const struct copy *copy, const char *path);
// Returns whether the item is in the source itself: not NULL, not left out and not implied.
bool copy_is_named(const struct item *item);
// Returns whether the item is left out, but not `live`. The item may be NULL.
bool copy_is_denied(const struct item *item);
// Returns whether the item is left out because a cluster has denied access. The item may be NULL.
bool copy_is_unreadable(const struct item *item);
size_t copy_count_named(const struct copy *copy, size_t from);
size_t copy_count_lists(const struct copy *copy);
// Lists the items that are left out on standard error, except `live` ones.
void copy_report_left_out(const struct copy *copy, const char *top);
void copy_report_strays(const struct copy *copy);

int copy_compare(const char *a, const char *b);
// Returns whether `path` is `top` or below it.
bool copy_is_below(const char *path, const char *top);
// Returns whether a path from a server is safe to use as a file name and to print at a terminal.
bool copy_is_safe_path(const char *path);
// Normalizes a path from the command line to "" or "/a", a prefix for item paths. Free the result.
char *copy_top(const char *typed);
// Writes the absolute path of an item into the buffer, and returns it.
const char *copy_path(struct buffer *into, const char *top, const char *path);
