// SPDX-License-Identifier: Apache-2.0
// Resolves a host name without delaying the loop, or the end of the loop.
#pragma once

#include <uv.h>

#include "paxos/net/address.h"

enum { LOOKUP_ADDRESSES_MAX = 16 }; // further addresses of a name are ignored

struct lookup_result {
    const char *problem; // static; NULL: there is at least one address
    size_t count;
    union ip_address addresses[LOOKUP_ADDRESSES_MAX]; // in the resolver's order; without ports
};

struct lookup;

// Resolves `host` in the calling thread.
void lookup_now(const char *host, struct lookup_result *result);
// Returns whether `host` is an IP address, which needs no lookup. If so, fills in `result`.
bool lookup_literal(const char *host, struct lookup_result *result);
// Starts a lookup. The loop calls `done` once, and the lookup is gone from then on.
struct lookup *lookup_start(uv_loop_t *loop, const char *host,
                            void (*done)(void *context, const struct lookup_result *result),
                            void *context);
// Ends a lookup without a call of `done`. Accepts NULL.
void lookup_cancel(struct lookup *lookup);
