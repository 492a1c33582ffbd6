// SPDX-License-Identifier: Apache-2.0
// One run of `curlew undo`, and its requests to /v1/history and /v1/znodes.
#pragma once

#include "cli/client/unfinished.h"
#include "cli/subcommands/undo_file.h"

enum { UNDO_STEP = 1000 }; // operations in one part

struct undo {
    struct call *call;
    const char *path;  // as given; it names the folder
    const char *top;   // the subtree that is undone: `path`, or a deleted one below it
    const char *to;    // the value of --to; NULL: the last change
    const char *until; // the value of --until, a zxid; "": all later changes are undone too
    bool leases;
    int64_t at;                   // the zxid of the state to restore
    int64_t seen;                 // the zxid of the dry run
    char cluster[CLUSTER_ID_MAX]; // "": not read yet
    struct undo_folder folder;
    struct unfinished change;
    struct reply reply; // of the last undo_post
};

// Sends POST /v1/history/PATH with this query. Returns the reply's JSON, which the caller releases,
// or NULL after a failure. It does not report the failure.
struct json_object *undo_post(struct undo *undo, const char *query);
// Like undo_post, for the plan that the dry run showed. `more` continues the query, and begins with
// "&" unless it is empty.
struct json_object *undo_post_planned(struct undo *undo, const char *more);
// Returns whether the last request was refused with this problem, and so has changed nothing.
bool undo_refused(const struct undo *undo, const char *slug);
// Reports the failure of the last request, and returns the exit status.
enum status undo_fail(const struct undo *undo);
// Reads the cluster's id, and opens the folder for the cluster and the path.
enum status undo_open_folder(struct undo *undo, bool create);

// Returns " --until ZXID" for a command that a message suggests, or "" if `until` is empty.
struct until_option {
    char text[32];
};
struct until_option undo_until_option(const char *until);
// Returns the number of operations in a plan or a result.
int64_t undo_count(struct json_object *answer);
// Returns the item of an array of strings, or "".
const char *undo_text_at(struct json_object *array, size_t index);
// Returns the index after the last adjacent operation with the same path as ops[index].
size_t undo_path_end(struct json_object *ops, size_t index);
// Returns what the operations for one path do, from ops[index] on: "created", "changed" or
// "deleted".
const char *undo_event(struct json_object *ops, size_t index);
