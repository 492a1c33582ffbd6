// SPDX-License-Identifier: Apache-2.0
// The unanswered requests of a connection, in order. A reply is sent only after all earlier ones.
#pragma once

#include "zookeeper/client.h"

// Allocates a pending request. Its reply has a body only if `type` is above 0.
struct zk_pending *zk_queue_new(struct zk_client *client, int32_t xid, int32_t type);
// Submits a command and queues its request.
void zk_queue_submit(struct zk_client *client, struct zk_pending *pending,
                     const struct buffer *command);
// Queues a request that needs no command. It is answered immediately if the queue is empty.
void zk_queue_add_done(struct zk_client *client, struct zk_pending *pending);
bool zk_queue_is_full(const struct zk_client *client);
// Submits the end of the session. No later request of the connection is handled.
void zk_queue_close_session(struct zk_client *client, int32_t xid);
// Called when the connection ends. Drops its bulk that still waits, if that has waited for long.
void zk_queue_abandon(struct zk_client *client);
// Handles a completed submission. It is answered and freed once all earlier requests are.
void zk_queue_settle(struct zk_client *client, struct zk_pending *pending);
