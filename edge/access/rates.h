// SPDX-License-Identifier: Apache-2.0
// Limits each user's requests per second on this node, across all protocols.
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/map.h"

enum { RATE_MAX = 1000000 }; // requests per second

// The state of the users that have a limit. Part of the frontend.
struct rates {
    pthread_mutex_t lock;
    struct map users; // id -> struct rate
};

void rates_init(struct rates *rates);
void rates_deinit(struct rates *rates);
// Returns whether the user may make another request, and counts it if so. Allows a burst of
// `per_second` requests, and then one every 1/`per_second` seconds. Thread: any.
bool rates_take(struct rates *rates, uint64_t user, uint32_t per_second);
