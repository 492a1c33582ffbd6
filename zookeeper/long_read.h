// SPDX-License-Identifier: Apache-2.0
// A read that takes too long for one iteration of the worker. Its reply must come from one view, so
// the view stays open over several iterations.
//
// The pages of an open view cannot be reused, so the database grows with every change. Therefore a
// worker runs only one long read at a time, and others wait for it. A read has at most
// ZK_LISTING_MAX bytes, and gets 10 ms in each turn, so the view usually closes within about a
// second.
//
// Events of later changes are held back until after the reply, because the client would not know
// yet that its watch is set.
#pragma once

#include "storage/view/live.h"
#include "zookeeper/jute.h"
#include "zookeeper/read.h"

struct zk_client;

// A zeroed one is unused.
struct zk_long_read {
    const struct zk_client *client; // the client that reads; NULL: there is no long read
    struct live_view view; // `view.view` is NULL until the end of the read's first iteration
    struct zk_reading reading;
    struct jute_reply reply; // in `answer`
    struct buffer answer;
    struct buffer events;
};

// Starts a long read by moving an incomplete reply from the end of its buffer to `answer`.
void zk_long_read_begin(struct zk_long_read *read, const struct zk_client *client,
                        const struct jute_reply *reply, const struct zk_reading *reading);
// Takes over this iteration's view if a long read began in it. Returns whether it did.
bool zk_long_read_keep(struct zk_long_read *read, const struct live_view *view);
// Appends the complete reply, and then the events that were held back.
void zk_long_read_deliver(struct zk_long_read *read, struct buffer *into);
// Returns the bytes that the long read holds for this client.
size_t zk_long_read_bytes(const struct zk_long_read *read, const struct zk_client *client);
// Ends the long read and frees its resources, if it belongs to this client.
void zk_long_read_end(struct zk_long_read *read, const struct zk_client *client, struct live *live);
