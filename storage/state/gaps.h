// SPDX-License-Identifier: Apache-2.0
// The gaps of a kept history (past.h), since format 20. Private to storage/.
//
// A command that is too large for a history leaves a *gap*: its zxid, and the common ancestor of
// its changes. The history has nothing of that command. Its older changes at and below that path
// must not be read either, because the access lists of the deleted znodes are unknown.
//
// A list of gaps is kept encoded, oldest first. Each gap is: u64 zxid, u32 length and bytes of the
// path.
#pragma once

#include "base/bytes.h"

enum {
    GAPS_MAX = 8,        // in one history
    GAP_PATH_MAX = 1024, // bytes; an ancestor replaces a longer path
};

// Adds the newest gap, which replaces those at and below its path. If the list is full, removes the
// oldest gap and returns its zxid. Otherwise returns 0.
uint64_t gaps_add(struct buffer *gaps, uint64_t zxid, const char *path, size_t length);
// Removes the gaps up to this zxid. Returns whether there were any.
bool gaps_drop(struct buffer *gaps, uint64_t zxid);

// Returns the zxid of the newest gap at, above or below the path, or 0.
uint64_t gaps_overlapping(const struct buffer *gaps, const char *path, size_t length);
// Returns the zxid of the newest gap at or above the path, or 0.
uint64_t gaps_covering(const struct buffer *gaps, const char *path, size_t length);
// Returns the zxid of the gap at the path, or 0.
uint64_t gaps_at(const struct buffer *gaps, const char *path, size_t length);

// Returns the length of the deepest path that both are at or below. Both must start with '/'.
size_t gaps_common_length(const char *a, size_t a_length, const char *b, size_t b_length);
// Validates a list that is not empty.
bool gaps_plausible(const void *data, size_t length);
