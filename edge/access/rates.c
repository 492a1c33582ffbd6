// SPDX-License-Identifier: Apache-2.0
// The generic cell rate algorithm: for each user it stores the time at which all requests so far
// are paid off.
#include "edge/access/rates.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"

enum { KEPT_MAX = 20000 }; // users, including deleted ones

struct rate {
    uint64_t paid_ns;
};

static void forget_all(struct rates *rates)
{
    uint64_t user;
    void *rate;

    for (size_t at = 0; map_next(&rates->users, &at, &user, &rate);)
        free(rate);
    map_deinit(&rates->users);
}

void rates_init(struct rates *rates)
{
    pthread_mutex_init(&rates->lock, NULL);
}

void rates_deinit(struct rates *rates)
{
    forget_all(rates);
    pthread_mutex_destroy(&rates->lock);
}

// Requires the lock. If there are too many users, all are reset, which only gives each a new burst.
static struct rate *find(struct rates *rates, uint64_t user)
{
    struct rate *rate = map_get(&rates->users, user);

    if (rate != NULL)
        return rate;
    if (rates->users.count >= KEPT_MAX)
        forget_all(rates);
    rate = memory_zalloc(sizeof *rate);
    map_put(&rates->users, user, rate);
    return rate;
}

bool rates_take(struct rates *rates, uint64_t user, uint32_t per_second)
{
    uint64_t now_ns = clock_monotonic_ns(), cost_ns = NS_PER_S / per_second;

    pthread_mutex_lock(&rates->lock);
    struct rate *rate = find(rates, user);
    uint64_t paid_ns = (rate->paid_ns > now_ns ? rate->paid_ns : now_ns) + cost_ns;
    bool may = paid_ns <= now_ns + NS_PER_S;
    if (may)
        rate->paid_ns = paid_ns;
    pthread_mutex_unlock(&rates->lock);
    return may;
}
