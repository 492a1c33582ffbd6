// SPDX-License-Identifier: Apache-2.0
// Makes a subtree in a cluster or in ZooKeeper equal to a copy. Only the differences are sent.
#pragma once

#include "cli/client/unfinished.h"
#include "cli/copy/copy_foreign.h"
#include "cli/copy/ensemble.h"
#include "cli/copy/plan.h"

enum { MERGE_OPS_MAX = 1000 };

struct merge;

// The operations and limits of one kind of target: a Curlew cluster or ZooKeeper.
struct merge_target {
    size_t bytes_max;  // size limit for the operations of one transaction
    bool sets_numbers; // it can set a sequence counter; otherwise see count_up
    enum status (*load)(struct merge *merge, struct copy *copy);
    void (*encode)(struct merge *merge, const struct step *step); // appends to `ops`
    enum status (*send)(struct merge *merge);                     // sends the pending steps
};
extern const struct merge_target merge_cluster, merge_ensemble;

struct merge {
    struct call *call;
    const char *source;     // the source's name, for messages
    const char *source_top; // for `load`, if the source is a subtree of the cluster
    enum status (*load)(const struct merge *merge, struct copy *copy);
    const struct merge_target *target;
    const char *url; // the target's URL if it is a ZooKeeper; otherwise ""
    const char *top; // path of the target subtree; see copy_top
    struct key_rules keys;
    bool deletes, drops_lists, all_files;
    bool with_zookeeper;       // one side is a ZooKeeper, so both are compared again at the end
    struct ensemble *ensemble; // connected on first use; NULL: the target is the cluster
    // The caller zeroes the rest.
    struct copy wanted, there;
    struct plan plan;
    struct step pending[MERGE_OPS_MAX]; // one transaction, or one STEP_LIST
    size_t count;                       // number of pending steps
    struct buffer ops;                  // the pending steps, encoded
    const struct item *tried;           // the item that the pending steps test; NULL: not a trial
    struct unfinished change;           // only for a cluster
    bool splits;                        // the values take several transactions
    size_t unequal; // znodes on both sides for which ZooKeeper keeps its own value or list
    size_t dropped; // access lists of the source that `drops_lists` has removed
    bool rechecks;  // the final comparison is running
    size_t done;    // number of changes made
    int64_t first_zxid, last_zxid; // of the transactions sent to a cluster; 0: none
    struct buffer path;
};

enum status merge_run(struct merge *merge);
// Returns the absolute path of an item in the target. It is valid until the next call.
static inline const char *merge_path(struct merge *merge, const char *path)
{
    return copy_path(&merge->path, merge->top, path);
}
// Reports a step that has failed because its znode is not as expected. During a trial this failure
// is intended, and the result is STATUS_DONE.
enum status merge_conflict(const struct merge *merge, const char *whole_path);
