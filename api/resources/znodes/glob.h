// SPDX-License-Identifier: Apache-2.0
// Patterns for znode names: `*` matches any text, `?` matches one character.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct glob {
    const char *pattern; // UTF-8, borrowed
    size_t length;
    uint64_t effort; // steps of all matches so far; each match adds at least GLOB_NAME_EFFORT
};

enum { GLOB_NAME_EFFORT = 64 }; // the cost of fetching a name, in steps

bool glob_matches(struct glob *glob, const char *name, size_t length);
// Returns the length of the pattern before its first `*` or `?`. Every matching name begins with
// this prefix.
size_t glob_prefix(const struct glob *glob);
