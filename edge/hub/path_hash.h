// SPDX-License-Identifier: Apache-2.0
// Hashes of paths, for tables of watches. A path is hashed name by name, so one pass over it gives
// the hashes of all its ancestors, of which there can be thousands.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// A prefix of a path that ends after a name. Start with length 0 and the seed as the hash.
struct path_prefix {
    size_t length;
    uint64_t hash;
};

// Advances to the next prefix: the root, each further ancestor, and finally the whole path. Returns
// false after that.
bool path_prefix_next(struct path_prefix *prefix, const char *path, size_t length);
// Returns the hash of the whole path.
uint64_t path_hash(const char *path, size_t length, uint64_t seed);
