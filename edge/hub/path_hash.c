// SPDX-License-Identifier: Apache-2.0
// The hash of the root is the seed. Each name is hashed with the hash of its parent as the seed.
#include "edge/hub/path_hash.h"

#include <string.h>

#include "base/hash.h"

bool path_prefix_next(struct path_prefix *prefix, const char *path, size_t length)
{
    size_t begin = prefix->length;

    if (begin == length)
        return false;
    if (begin == 0) {
        prefix->length = 1;
        return true;
    }
    const char *slash = memchr(path + begin + 1, '/', length - begin - 1);
    prefix->length = slash != NULL ? (size_t)(slash - path) : length;
    prefix->hash = hash64(path + begin, prefix->length - begin, prefix->hash);
    return true;
}

uint64_t path_hash(const char *path, size_t length, uint64_t seed)
{
    struct path_prefix prefix = {.hash = seed};

    while (path_prefix_next(&prefix, path, length))
        continue;
    return prefix.hash;
}
