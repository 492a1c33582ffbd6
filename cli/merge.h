// SPDX-License-Identifier: Apache-2.0
// Makes a subtree of a cluster or of a ZooKeeper like a copy. Only what differs is sent.
#pragma once

#include "cli/ensemble.h"
#include "cli/plan.h"

enum { MERGE_OPS_MAX = 1000 };

struct merge;

// What differs between the two kinds of target.
struct merge_target {
    size_t bytes_max;  // of several operations together
    bool sets_numbers; // otherwise children are created and deleted until the number is right
    enum status (*load)(struct merge *merge, struct copy *copy);
    void (*encode)(struct merge *merge, const struct step *step); // appends to `ops`
    enum status (*send)(struct merge *merge);                     // the pending steps
};
extern const struct merge_target merge_cluster, merge_ensemble;

struct merge {
    struct call *call;
    const char *source;     // for people
    const char *source_top; // for `load`, if the source is a subtree of the cluster
    enum status (*load)(const struct merge *merge, struct copy *copy);
    const struct merge_target *target;
    const char *url; // of the target if it is a ZooKeeper; else ""
    const char *top; // of the target; see copy_top
    bool deletes, drops_lists, all_files;
    bool checks;               // reads both sides again at the end, and compares them
    struct ensemble *ensemble; // not connected at first; NULL: the target is the cluster
    // The caller zeroes the rest.
    struct copy wanted, there;
    struct plan plan;
    struct step pending[MERGE_OPS_MAX]; // one transaction, or one LIST
    size_t count;                       // of them
    struct buffer ops;                  // the same, encoded
    const struct item *tried;           // whose trial they are; NULL: they are real
    size_t unequal; // znodes on both sides that keep their value or list in the ZooKeeper
    bool rechecks;  // this is the comparison at the end
    size_t done;    // changes
    int64_t first_zxid, last_zxid; // of the transactions in a cluster; 0: there was none
    struct buffer path;
};

enum status merge_run(struct merge *merge);
// The whole path of an item in the target. Valid until the next call.
const char *merge_path(struct merge *merge, const char *path);
// For a step that has failed because its znode is not as expected. A trial ends in that way.
enum status merge_conflict(const struct merge *merge, const char *whole_path);
