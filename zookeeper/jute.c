// SPDX-License-Identifier: Apache-2.0
// Encodes replies: see jute.h.
#include "zookeeper/jute.h"

// Offsets in a reply, counting its length field.
enum { ERROR_AT = 4 + 4 + 8, HEADER_BYTES = ERROR_AT + 4 };

void jute_put_stat(struct buffer *into, const struct stat_fields *stat)
{
    jute_put_long(into, (int64_t)stat->czxid);
    jute_put_long(into, (int64_t)stat->mzxid);
    jute_put_long(into, (int64_t)stat->ctime);
    jute_put_long(into, (int64_t)stat->mtime);
    jute_put_int(into, stat->version);
    jute_put_int(into, stat->cversion);
    jute_put_int(into, stat->aversion);
    jute_put_long(into, (int64_t)stat->owner);
    jute_put_int(into, (int32_t)stat->data_length);
    jute_put_int(into, (int32_t)stat->num_children);
    jute_put_long(into, (int64_t)stat->pzxid);
}

void jute_put_multi(struct buffer *into, int32_t type, bool done, int32_t error)
{
    jute_put_int(into, type);
    jute_put_bool(into, done);
    jute_put_int(into, error);
}

// The error is written twice, because some clients read it from the header and others from the
// body.
void jute_put_multi_error(struct buffer *into, int32_t error)
{
    jute_put_multi(into, -1, false, error);
    jute_put_int(into, error);
}

struct jute_reply jute_reply_begin(struct buffer *into, int32_t xid, uint64_t zxid, int32_t error)
{
    struct jute_reply reply = {.into = into, .start = into->length};

    jute_put_int(into, 0);
    jute_put_int(into, xid);
    jute_put_long(into, (int64_t)zxid);
    jute_put_int(into, error);
    return reply;
}

void jute_reply_fail(const struct jute_reply *reply, int32_t error)
{
    reply->into->length = reply->start + HEADER_BYTES;
    jute_set_int(reply->into, reply->start + ERROR_AT, error);
}

void jute_reply_end(const struct jute_reply *reply)
{
    jute_set_int(reply->into, reply->start, (int32_t)(reply->into->length - reply->start - 4));
}
