// SPDX-License-Identifier: Apache-2.0
// Wishes are served in order: two clients that want different leaders get both, one after the other.
#include "server/members/wishes.h"

#include "base/assert.h"

void wishes_init(struct wishes *wishes)
{
    *wishes = (struct wishes){0};
    pthread_mutex_init(&wishes->lock, NULL);
}

static struct read_wait *wait_of(struct fifo_link *link)
{
    return CONTAINER_OF(link, struct read_wait, link);
}

static void complete_all(struct fifo *done, enum error error)
{
    struct fifo_link *link;

    while ((link = fifo_pop(done)) != NULL)
        wait_of(link)->complete(wait_of(link), error);
}

void wishes_deinit(struct wishes *wishes)
{
    complete_all(&wishes->waits, ERROR_DRAINING);
    pthread_mutex_destroy(&wishes->lock);
}

void wishes_add(struct wishes *wishes, struct read_wait *wait)
{
    ASSERT((wait->leader != 0) != (wait->wish.format != 0));
    pthread_mutex_lock(&wishes->lock);
    fifo_push(&wishes->waits, &wait->link);
    pthread_mutex_unlock(&wishes->lock);
}

void wishes_look(struct wishes *wishes, uint16_t leader, uint32_t format, uint64_t now_ns)
{
    struct fifo done = {0}, late = {0};
    struct fifo_link *link;

    pthread_mutex_lock(&wishes->lock);
    struct fifo all = fifo_take(&wishes->waits);
    while ((link = fifo_pop(&all)) != NULL) {
        const struct read_wait *wait = wait_of(link);
        if (wait->leader != 0 ? wait->leader == leader : wait->wish.format <= format)
            fifo_push(&done, link);
        else
            fifo_push(wait->deadline_ns <= now_ns ? &late : &wishes->waits, link);
    }
    pthread_mutex_unlock(&wishes->lock);
    complete_all(&done, ERROR_OK);
    complete_all(&late, ERROR_BEHIND);
}

uint16_t wishes_heir(struct wishes *wishes)
{
    uint16_t heir = 0;

    pthread_mutex_lock(&wishes->lock);
    for (struct fifo_link *at = wishes->waits.head; at != NULL && heir == 0; at = at->next)
        heir = wait_of(at)->leader;
    pthread_mutex_unlock(&wishes->lock);
    return heir;
}

struct format_wish wishes_format(struct wishes *wishes)
{
    struct format_wish wish = {0};

    pthread_mutex_lock(&wishes->lock);
    for (struct fifo_link *at = wishes->waits.head; at != NULL && wish.format == 0; at = at->next)
        wish = wait_of(at)->wish;
    pthread_mutex_unlock(&wishes->lock);
    return wish;
}
