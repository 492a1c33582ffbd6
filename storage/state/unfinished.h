// SPDX-License-Identifier: Apache-2.0
// The mark of a change that takes several transactions, from format 21 on. While a subtree has one,
// view=object refuses to return it, or any part of it. The mark is no znode, because a stray
// child stops programs such as Kafka. It ends with MARK_FINISHED, or when its znode is deleted.
//
// A znode also keeps its last finished mark, so that no undo ends inside that change.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum mark_state { MARK_OPEN, MARK_FINISHED };

// The texts are borrowed, and not NUL-terminated.
struct unfinished {
    const char *path; // the top of the subtree
    size_t path_length;
    uint64_t czxid;   // the first transaction of the change
    uint64_t mzxid;   // its latest one
    const char *name; // what the writer calls the change; empty for a recursive delete
    size_t name_length;
};

// Returns false to end the search.
typedef bool (*unfinished_visit)(void *context, const struct unfinished *mark);
