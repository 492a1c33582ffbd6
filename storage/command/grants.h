// SPDX-License-Identifier: Apache-2.0
// Grants: the access level of a user or token for each subtree. The longest granted path that
// covers a path decides its level. Paths match by whole components: "/web" covers "/web/a", but not
// "/website". A path that no grant covers has LEVEL_NONE.
//
// A list has the same encoding in commands, rows and memory. It is sorted by path, without
// duplicates. Under every format, the components of these paths have at most ZNODE_NAME_MAX bytes.
// These functions do not use the state. Thread: any.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/errors.h"

enum level {
    LEVEL_NONE,
    LEVEL_READ,
    LEVEL_WRITE, // like an ordinary ZooKeeper client
    LEVEL_ADMIN, // like ZooKeeper's super user
    LEVEL_COUNT
};

enum {
    GRANTS_MAX = 64,            // in the list of a user or a token
    GRANTS_BYTES_MAX = 8 << 10, // of such a list
};

struct grant {
    const char *path; // not NUL-terminated
    size_t path_length;
    uint8_t level; // enum level
};

// An encoded list, borrowed. A zeroed struct is the empty list.
struct grants {
    const uint8_t *data;
    size_t length;
};

// These convert between a level and "none", "read", "write" or "admin". level_parse returns
// LEVEL_COUNT for any other text.
const char *level_name(enum level level);
enum level level_parse(const char *text, size_t length);

// Sorts the grants and appends them as an encoded list. Errors: BAD_ARGUMENTS (too many grants or
// bytes, or an invalid or duplicate path); *reason is then a sentence without a full stop.
enum error grants_write(struct buffer *into, struct grant *grants, size_t count,
                        const char **reason);
// Returns whether the bytes are a list that grants_write could have written.
bool grants_plausible(struct grants grants);
// Takes the first grant from *rest, or returns false if the list is empty.
bool grants_next(struct grants *rest, struct grant *grant);

// Returns the level at a path. `because`, if not NULL, receives the grant that decided; its path is
// NULL if no grant applies.
enum level grants_level(struct grants grants, const char *path, size_t length,
                        struct grant *because);
// Returns the lowest level at or below a path. Sets `because` as grants_level does.
enum level grants_lowest(struct grants grants, const char *path, size_t length,
                         struct grant *because);
// Appends a list that gives each path the lower of its levels in `a` and `b`. It is no longer than
// both together.
void grants_merge(struct buffer *into, struct grants a, struct grants b);
