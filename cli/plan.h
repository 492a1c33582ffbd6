// SPDX-License-Identifier: Apache-2.0
// The steps that make a subtree like a copy. They are plain data, which both kinds of server take.
#pragma once

#include "cli/copy.h"

enum step_kind {
    STEP_CREATE,
    STEP_SET,
    STEP_COUNT, // only moves the number of the next sequential child
    STEP_CHECK,
    STEP_DELETE,
    STEP_LIST, // sets the access list; never part of a transaction
};

struct step {
    enum step_kind kind;
    const char *path;
    const struct item *wanted;
    const struct item *there; // the step fails unless the znode is still this one; NULL: any
    char sign;                // in a printed plan; 0: the step does not count as a change
    bool joined;              // the next step must be in the same transaction
    int64_t sequence;         // for the next sequential child, right after the step
    int64_t uncounted;        // how much more that is than the znode would have by itself
};

// The order: deletions, so that a release can replace the last one below a quota; then values,
// parents first; then access lists, children first, each followed by the value that it hides.
struct plan {
    struct step *steps; // owned; they borrow from both copies
    size_t count;
    size_t deletions; // steps at the beginning
    size_t lists;     // index of the first LIST
    size_t opened;    // znodes that lose their access list
    size_t withheld;  // deletions after wanted->last, which are not in the plan
    size_t kept;      // other znodes that only `there` has, and that the plan must not delete
    const struct item *obstacle; // a znode that cannot be set, because it is left out of `there`
};

// `wanted` must have all its parents, and nothing counted in `created`.
struct plan plan_make(struct copy *wanted, const struct copy *there, bool deletes);
