// SPDX-License-Identifier: Apache-2.0
// The requests of a connection that were not answered yet, in their order: a reply leaves when all before it have left.
#pragma once

#include "zookeeper/client.h"

// Of a kind whose reply has a body if it is above 0.
struct zk_pending *zk_queue_new(struct zk_client *client, int32_t xid, int32_t type);
// Sends a command on its way, and the request into the queue. shrinks: see struct submission.
void zk_queue_submit(struct zk_client *client, struct zk_pending *pending,
                     const struct buffer *command, bool shrinks);
// Puts a request in that needs no command any more. It is answered at once when nothing is before it.
void zk_queue_add_done(struct zk_client *client, struct zk_pending *pending);
bool zk_queue_is_full(const struct zk_client *client);
// Submits the end of the session. No later request of the connection is handled.
void zk_queue_close_session(struct zk_client *client, int32_t xid);
// A submission has come back. Frees it, in its turn.
void zk_queue_settle(struct zk_client *client, struct zk_pending *pending);
