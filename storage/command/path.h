// SPDX-License-Identifier: Apache-2.0
// Znode paths: ZooKeeper's rules (its PathUtils.validatePath), and limits on the length of a path
// and of a component. The limit for a component depends on the format.
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/errors.h"
#include "storage/command/format.h"

enum {
    ZNODE_NAME_MAX = 500,       // bytes of a component under format 18
    ZNODE_LONG_NAME_MAX = 8192, // since format 19
    ZNODE_PATH_MAX = 65535,     // bytes; there is no limit on depth
};

// Returns ERROR_OK, or ERROR_BAD_PATH with *reason set to a sentence without a full stop. `path`
// need not end with NUL. `reason` may be NULL.
enum error path_validate(const char *path, size_t length, uint32_t format, const char **reason);
// Like path_validate, for the prefix of a sequential create. The prefix may end with '/', because a
// number will be appended.
enum error path_validate_prefix(const char *path, size_t length, uint32_t format,
                                const char **reason);
// Returns the length of the parent's path: "/a/b" -> 2, "/a" -> 1. Requires a path that starts with
// '/'.
size_t path_parent_length(const char *path, size_t length);
// Returns whether the path can never be deleted: "/", "/zookeeper", "/zookeeper/quota" or
// "/zookeeper/config".
bool path_is_special(const char *path, size_t length);
// Compares paths by components, with a result like that of memcmp. A parent comes before its
// children, and siblings are in byte order.
int path_order(const char *a, size_t a_length, const char *b, size_t b_length);
// Returns whether the path is `top` or below it.
bool path_is_within(const char *path, size_t length, const char *top, size_t top_length);
// Returns the last component of a path that has a slash.
const char *path_last_name(const char *path, size_t length, size_t *name_length);
// Returns whether the path is at or below "/zookeeper", where clients cannot change anything.
bool path_is_reserved(const char *path, size_t length);
