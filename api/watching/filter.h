// SPDX-License-Identifier: Apache-2.0
// The znodes that a stream watches: a set of paths, with or without their descendants. The paths
// are in tree order, in which each subtree is contiguous: parents first, siblings in byte order.
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct filter_path {
    const char *path; // borrowed
    size_t length;
};

struct filter {
    struct filter_path *paths; // owned; in tree order; no path repeats or covers another
    size_t count;
    bool recursive;
};

enum { FILTER_NONE = -1 };

// Initialises the filter from `names`, which it borrows: `count` valid paths (at least one), each
// NUL-terminated, in any order. Ownership: filter_deinit.
void filter_init(struct filter *filter, const char *names, size_t count, bool recursive);
void filter_deinit(struct filter *filter);
// Returns the index of the watched path that covers `path`, or FILTER_NONE.
long filter_find(const struct filter *filter, const char *path, size_t length);
