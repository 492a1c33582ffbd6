// SPDX-License-Identifier: Apache-2.0
// The queues are scanned linearly. They have one entry for each waiting request.
#include "server/sessions/renewals.h"

#include "base/map.h"

static struct renewal *take(struct fifo *queue)
{
    struct fifo_link *link = fifo_pop(queue);

    return link != NULL ? CONTAINER_OF(link, struct renewal, link) : NULL;
}

uint32_t renewals_ask(struct renewals *renewals, uint64_t *ids, uint32_t most, uint64_t now_ns,
                      uint64_t *number)
{
    struct renewal *renewal;
    uint32_t count = 0;

    *number = ++renewals->number;
    while (count < most && (renewal = take(&renewals->fresh)) != NULL) {
        if (renewal->first == 0)
            renewal->first = *number;
        renewal->last = *number;
        renewal->asked_ns = now_ns;
        ids[count++] = renewal->wait->renew;
        fifo_push(&renewals->asked, &renewal->link);
    }
    return count;
}

void renewals_noted(struct renewals *renewals, uint64_t number, struct ballot ballot,
                    const uint64_t *ids, uint32_t count, struct fifo *noted)
{
    struct fifo all = fifo_take(&renewals->asked);
    struct renewal *renewal;
    struct map recorded = {0};

    for (uint32_t i = 0; i < count; i++)
        map_put(&recorded, ids[i], renewals);
    while ((renewal = take(&all)) != NULL) {
        bool is_noted = renewal->first <= number && number <= renewal->last &&
                        map_get(&recorded, renewal->wait->renew) != NULL;
        if (is_noted)
            renewal->ballot = ballot;
        fifo_push(is_noted ? noted : &renewals->asked, &renewal->link);
    }
    map_deinit(&recorded);
}

void renewals_rewind(struct renewals *renewals, uint64_t asked_before_ns)
{
    struct fifo all = fifo_take(&renewals->asked);
    struct renewal *renewal;

    while ((renewal = take(&all)) != NULL) {
        bool again = renewal->asked_ns < asked_before_ns;
        fifo_push(again ? &renewals->fresh : &renewals->asked, &renewal->link);
    }
}

static void expire(struct fifo *queue, uint64_t now_ns, struct fifo *expired)
{
    struct fifo all = fifo_take(queue);
    struct renewal *renewal;

    while ((renewal = take(&all)) != NULL)
        fifo_push(renewal->wait->deadline_ns <= now_ns ? expired : queue, &renewal->link);
}

void renewals_expire(struct renewals *renewals, uint64_t now_ns, struct fifo *expired)
{
    expire(&renewals->fresh, now_ns, expired);
    expire(&renewals->asked, now_ns, expired);
}
