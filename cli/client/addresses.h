// SPDX-License-Identifier: Apache-2.0
// The addresses of host names, in one table for all threads. Lookups run in the background, at most
// one for each name. A name keeps its last addresses while a lookup is slow, and after one fails.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>

#include "base/bytes.h"

enum addresses_state {
    ADDRESSES_PENDING, // the first lookup has not ended
    ADDRESSES_MISSING, // all lookups have failed
    ADDRESSES_FOUND,
};

struct addresses;

// Returns the table's entry for a name, without a lookup. It lasts as long as the process.
struct addresses *addresses_of(const char *name);
const char *addresses_name(const struct addresses *entry);
// Starts a lookup, unless one is running or the last one ended less than `age_ms` ago.
void addresses_refresh(struct addresses *entry, unsigned age_ms);
// Waits until no lookup is running, until it has run for `most_ms`, or until *stop is true. `stop`
// may be NULL.
void addresses_await(struct addresses *entry, unsigned most_ms, const atomic_bool *stop);
// Appends the addresses to `list`, with commas between them and brackets around those of IPv6. The
// list is rotated by `turn` places. It can be empty even for ADDRESSES_FOUND: then the caller must
// look up the name itself.
enum addresses_state addresses_list(struct addresses *entry, unsigned turn, struct buffer *list);
