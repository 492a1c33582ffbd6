// SPDX-License-Identifier: Apache-2.0
// The steps that make a subtree equal to a copy. They are plain data, for both Curlew and ZooKeeper
// as the target.
#pragma once

#include "cli/copy/copy.h"

enum step_kind {
    STEP_CREATE,
    STEP_SET,
    STEP_COUNT, // only advances the sequence counter
    STEP_CHECK,
    STEP_DELETE,
    STEP_LIST, // sets the access list; never part of a transaction
};

struct step {
    enum step_kind kind;
    const char *path;
    const struct item *wanted;
    const struct item *there; // the step fails if the znode has changed from this; NULL: no check
    char sign;                // its mark in a printed plan; 0: the step does not count as a change
    bool joined;              // the next step must be in the same transaction
    int64_t sequence;         // the sequence counter immediately after the step
    int64_t uncounted;        // how far the counter must be advanced beyond what creations add
};

// Deletions come first, so that a new version of the data can replace the old one within a quota.
// Values follow, parents first. Access lists come last, children first. A value that a new list
// hides from some readers is set after that list.
struct plan {
    struct step *steps; // owned; they borrow from both copies
    size_t count;
    size_t deletions; // number of deletions at the start of `steps`
    size_t lists;     // index of the first STEP_LIST
    size_t withheld;  // deletions after wanted->last, which are not in the plan
    size_t kept;      // other znodes that only `there` has, and that the plan must not delete
    const struct item *obstacle; // a znode that cannot be set, because it is left out of `there`
    // The paths that may not be read, and that a user with more rights might change or delete.
    const char **unknown; // owned; they borrow from `there`
    size_t unknown_count;
};

// Builds the plan. `wanted` must contain all parents (copy_add_parents), and `created` must be 0 in
// all its items.
struct plan plan_make(struct copy *wanted, const struct copy *there, bool deletes);
