// SPDX-License-Identifier: Apache-2.0
// The trail of a subtree, used for undo: the znodes that have changed since the moment that a
// request names, and their state at that moment.
#pragma once

#include "api/request.h"
#include "storage/view/timeline.h"

// A change of a znode. Its size decides how large an undo a small node can plan.
struct trail_step {
    uint64_t zxid;
    uint64_t latest; // the zxid of the znode's last change
    uint64_t time_ms;
    union {
        uint32_t index;
        // Watch history, once sorted: offset of what the znode's previous step wrote; 0: none.
        uint32_t before;
    };
    uint32_t path;  // offset into trail.bytes
    uint32_t lists; // offset of its struct trail_lists; 0: that is all zero
    uint16_t path_length;
    uint8_t kind : 2;   // enum change_kind
    bool overtaken : 1; // the znode has a change after ?until, and not after ?seen
    bool expires : 1;   // the znode has a TTL, or is a container; a guess with the watch history
    bool lease : 1;     // the znode has a TTL; never set with the watch history
    bool only : 1;      // the path has no later change
    bool hidden : 1;    // the user may not see the change, not even its path
    bool list_is_newer : 1;   // the access list has changed after ?seen
    bool with_persistent : 1; // the transaction changed a persistent znode of the subtree
    bool deleted : 1;         // this or a later change deleted the znode
    // That deletion ended a lease whose TTL is over, or an empty container that was due.
    bool ran_out : 1;
};

// What a step knows about access lists. Few steps need it.
struct trail_lists {
    // Offsets for trail_list; 0: none. `then` is set if the list changed between the moment and the
    // step.
    uint32_t then, at_deletion;
    int32_t aversion; // at the znode's last change
};

struct trail {
    const struct request *request;
    struct view *view;
    uint64_t zxid;   // the trail has no change after this one
    uint64_t at;     // the moment: all changes after this zxid are undone
    uint64_t last;   // with ?last: the zxid of the last change
    uint64_t now_ms; // the wall clock when it was read
    // The id of the history that the steps come from. The watch history has the values that
    // changes wrote, but does not record whether a znode had a TTL or was a container.
    uint64_t history;
    struct trail_step *steps; // each znode's first change after the moment, parents first
    size_t count;
    uint64_t from;   // the histories have all changes after this zxid; UINT64_MAX: there is none
    bool restores;   // not all steps are creations
    uint64_t beside; // memory that the read uses for another trail
    struct buffer run_top; // with ?last, if that is a run of several transactions
    struct buffer bytes;
    struct buffer storage; // holds `steps`
};

// Reads the trail since the moment given by ?at, ?time or ?last. Call this as the `work` of a long
// read, and call trail_deinit even if it fails.
// Errors: MISSING (no history has the moment), HISTORY_GONE, TOO_MANY_NODES, OVERLOADED, CORRUPT.
enum error trail_read(struct trail *trail, const struct request *request, struct view *view,
                      struct problem *problem);
// Turns an error of trail_read into the one for the client.
enum error trail_explain(const struct trail *trail, enum error error, struct problem *problem);
// Continues with a trail that an equal request has read in an earlier view. `news` gets every
// change of the subtree since then, not only the first of each znode. Call trail_deinit for it even
// if this fails. Errors: MISSING (the trail must be read again), and those of trail_read.
enum error trail_resume(struct trail *trail, const struct request *request, struct view *view,
                        struct trail *news);
void trail_deinit(struct trail *trail);

// Moves `at` back to before the run of deletions that ends at `last`, if there is one.
// Errors: OVERLOADED, CORRUPT.
enum error trail_include_run(struct trail *trail, const struct history_info *history);

// Lists the histories that the request may use, as timeline_open does.
enum error trail_open_timeline(const struct trail *trail, struct timeline *timeline);

const char *trail_path(const struct trail *trail, const struct trail_step *step);
// Returns the index of the first step that does not sort before the path.
size_t trail_seek(const struct trail *trail, const char *path, size_t length);
// Returns the step of a path, or NULL.
struct trail_step *trail_find(const struct trail *trail, const char *path, size_t length);
// Returns the step of the znode's parent, or NULL.
struct trail_step *trail_parent(const struct trail *trail, const struct trail_step *step);
struct trail_lists trail_lists(const struct trail *trail, const struct trail_step *step);
// Stores the list that the step's znode had at the moment. Paths of the trail may move.
// Errors: TOO_MANY_NODES, OVERLOADED.
enum error trail_keep_list_then(struct trail *trail, struct trail_step *step, struct acl list);
struct acl trail_list(const struct trail *trail, uint32_t offset);
// Gets the znode as it was before `step`, which must not be its creation. The result is valid until
// the next call.
// Errors: HISTORY_GONE (the value is erased or not kept), NO_AUTH, CORRUPT.
enum error trail_before(const struct trail *trail, const struct trail_step *step,
                        struct znode *before);
// Returns whether the step's znode has a TTL or is a container, as far as the step and the tree
// show.
bool trail_expires(const struct trail *trail, const struct trail_step *step);
// Returns whether two znodes have the same value. Both must have been read with their data.
bool trail_same_value(const struct znode *now, const struct znode *then);
