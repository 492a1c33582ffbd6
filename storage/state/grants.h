// SPDX-License-Identifier: Apache-2.0
// Grants: what somebody may do where. One list has one answer for each path: the longest granted path that covers
// it decides, by whole components ("/web" covers "/web/a", not "/website"); where none does it is LEVEL_NONE.
//
// A list is a sequence of bytes, the same in commands, rows and memory: sorted by path, each path once.
// Under every format, the components of these paths have at most ZNODE_NAME_MAX bytes.
// Pure: knows no state. Thread: any.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/errors.h"

enum level {
    LEVEL_NONE,
    LEVEL_READ,
    LEVEL_WRITE, // as any client of ZooKeeper
    LEVEL_ADMIN, // as ZooKeeper's super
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

// A list, borrowed. Zero is the empty one.
struct grants {
    const uint8_t *data;
    size_t length;
};

// "none", "read", "write", "admin"; LEVEL_COUNT for a word that is none of them.
const char *level_name(enum level level);
enum level level_parse(const char *text, size_t length);

// Appends the list of these grants, which it sorts. Errors: BAD_ARGUMENTS, with *reason, a sentence without a full stop:
// too many, a path that is none or stands there twice.
enum error grants_write(struct buffer *into, struct grant *grants, size_t count,
                        const char **reason);
// Whether bytes are a list that grants_write can have made.
bool grants_plausible(struct grants grants);
// Takes the first grant from the list; false when it is empty.
bool grants_next(struct grants *rest, struct grant *grant);

// The level at a path. *because, if wanted, is the grant that decided; its path is NULL if none did.
enum level grants_level(struct grants grants, const char *path, size_t length,
                        struct grant *because);
// The lowest level anywhere at or below a path, and likewise the grant that gives it.
enum level grants_lowest(struct grants grants, const char *path, size_t length,
                         struct grant *because);
// Appends the list that gives at each path the lower level of the two; at most as long as both together.
void grants_merge(struct buffer *into, struct grants a, struct grants b);
