// SPDX-License-Identifier: Apache-2.0
// Znode paths: ZooKeeper's rules (its PathUtils.validatePath) and one more: the length of a
// component is limited, and the limit depends on the format.
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/errors.h"
#include "storage/state/format.h"

enum {
    ZNODE_NAME_MAX = 500,       // bytes of a component under format 18
    ZNODE_LONG_NAME_MAX = 8192, // since format 19
    ZNODE_PATH_MAX = 65535,     // bytes; depth is free
};

// ERROR_OK, or ERROR_BAD_PATH with *reason set to a sentence without a full stop ("a component is
// exactly \".\"", ...). The text need not end with NUL. reason may be NULL.
enum error path_validate(const char *path, size_t length, uint32_t format, const char **reason);
// The same rules for the prefix of a sequential create, which may end with '/': the final name
// has a number behind it.
enum error path_validate_prefix(const char *path, size_t length, uint32_t format,
                                const char **reason);
// Length of the parent's path: "/a/b" -> 2, "/a" -> 1. Requires a path that starts with '/'.
size_t path_parent_length(const char *path, size_t length);
// What nobody can delete: "/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config".
bool path_is_special(const char *path, size_t length);
// Order of paths by components: a parent before its children, and siblings by the bytes of their names. < 0, 0, > 0.
int path_order(const char *a, size_t a_length, const char *b, size_t b_length);
// Whether the path is `top` or below it.
bool path_is_within(const char *path, size_t length, const char *top, size_t top_length);
// At or below "/zookeeper": clients cannot change anything there.
bool path_is_reserved(const char *path, size_t length);
