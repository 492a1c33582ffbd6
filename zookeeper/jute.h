// SPDX-License-Identifier: Apache-2.0
// Encodes a server's messages in Jute: stats, results of a multi, replies.
#pragma once

#include "base/jute.h"
#include "storage/command/command.h"

void jute_put_stat(struct buffer *into, const struct stat_fields *stat);
// Writes the header that precedes each operation of a multi. With `done`, it marks the end.
void jute_put_multi(struct buffer *into, int32_t type, bool done, int32_t error);
// Writes the whole result of a failed operation of a multi.
void jute_put_multi_error(struct buffer *into, int32_t error);

// A reply being written: a frame with a header. jute_reply_end fills in its length.
struct jute_reply {
    struct buffer *into;
    size_t start;
};
struct jute_reply jute_reply_begin(struct buffer *into, int32_t xid, uint64_t zxid, int32_t error);
// Turns the reply into an error reply, and drops its body.
void jute_reply_fail(const struct jute_reply *reply, int32_t error);
void jute_reply_end(const struct jute_reply *reply);
