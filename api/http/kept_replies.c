// SPDX-License-Identifier: Apache-2.0
// Cached replies are hashed by their length. Several can have the same shape, because a whole batch
// of writes is answered at the same time.
#include "api/http/kept_replies.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/fifo.h"
#include "base/memory.h"

enum { KEPT_MAX = 128 }; // replies, of about 2 KiB each

struct kept_replies {
    struct map chains;
    size_t count;
};

struct kept_replies *kept_replies_new(void)
{
    return memory_zalloc(sizeof(struct kept_replies));
}

static struct kept_reply *reply_of(struct map_link *link)
{
    return CONTAINER_OF(link, struct kept_reply, link);
}

static void drop_all(struct kept_replies *kept)
{
    uint64_t hash;
    void *first;

    for (size_t at = 0; map_next(&kept->chains, &at, &hash, &first);) {
        for (struct map_link *link = first; link != NULL;) {
            struct kept_reply *reply = reply_of(link);
            link = link->next;
            MHD_destroy_response(reply->response);
            free(reply);
        }
    }
    map_deinit(&kept->chains);
    kept->count = 0;
}

void kept_replies_free(struct kept_replies *kept)
{
    if (kept != NULL)
        drop_all(kept);
    free(kept);
}

static bool same_shape(const struct reply_shape *a, const struct reply_shape *b)
{
    return a->length == b->length && a->content_type == b->content_type && a->etag == b->etag &&
           a->curlew_stat == b->curlew_stat && a->raw == b->raw && a->local == b->local &&
           a->timed == b->timed && a->route == b->route && a->v1 == b->v1;
}

static struct kept_reply *reply_new(const struct reply_shape *shape)
{
    struct kept_reply *reply = memory_alloc(sizeof *reply + shape->length);

    reply->shape = *shape;
    reply->response =
        MHD_create_response_from_buffer(shape->length, reply->body, MHD_RESPMEM_PERSISTENT);
    if (reply->response != NULL)
        return reply;
    free(reply);
    return NULL;
}

struct kept_reply *kept_replies_take(struct kept_replies *kept, const struct reply_shape *shape,
                                     bool *fresh)
{
    struct map_link *link = map_chain(&kept->chains, shape->length);

    ASSERT(shape->length <= KEPT_REPLY_BYTES_MAX);
    while (link != NULL && !same_shape(&reply_of(link)->shape, shape))
        link = link->next;
    *fresh = link == NULL;
    if (*fresh)
        return reply_new(shape);
    map_unlink(&kept->chains, shape->length, link);
    kept->count--;
    return reply_of(link);
}

void kept_replies_give(struct kept_replies *kept, struct kept_reply *reply)
{
    if (kept->count == KEPT_MAX)
        drop_all(kept);
    map_link(&kept->chains, reply->shape.length, &reply->link);
    kept->count++;
}
