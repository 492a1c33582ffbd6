// SPDX-License-Identifier: Apache-2.0
// A read that takes longer than a turn may. It is one reply from one view, so the view stays open
// over several turns.
//
// The pages of an open view cannot be used again, so the live state grows with every change. That
// is why a worker has only one long read at a time: the others wait for it. No read has more than
// ZK_LONG_LISTING_MAX bytes, and each turn adds ten milliseconds' work, so the view closes after
// a second or so.
//
// Events of later changes must not come before the reply: the client would not know yet that it
// watches. They wait behind it.
#pragma once

#include "storage/state/live.h"
#include "zookeeper/jute.h"
#include "zookeeper/read.h"

struct zk_client;

// A zeroed one is free.
struct zk_long_read {
    const struct zk_client *client; // that asked; NULL: there is no long read
    struct live_view view;          // its view is NULL until the end of the turn in which it began
    struct zk_reading reading;
    struct jute_reply reply; // in `answer`
    struct buffer answer;
    struct buffer events;
};

// Moves a reply that has begun, and is not complete, out of the buffer where it stands last.
void zk_long_read_begin(struct zk_long_read *read, const struct zk_client *client,
                        const struct jute_reply *reply, const struct zk_reading *reading);
// Takes over the view of this turn if a read that began in it needs it.
bool zk_long_read_keep(struct zk_long_read *read, const struct live_view *view);
// Appends the reply, which is complete, and the events behind it.
void zk_long_read_deliver(struct zk_long_read *read, struct buffer *into);
// Bytes that it holds for this client.
size_t zk_long_read_bytes(const struct zk_long_read *read, const struct zk_client *client);
// Frees it if it is that of this client, who needs it no longer.
void zk_long_read_end(struct zk_long_read *read, const struct zk_client *client, struct live *live);
