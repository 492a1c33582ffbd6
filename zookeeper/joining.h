// SPDX-License-Identifier: Apache-2.0
// How a connection comes to its session: a new one, or that of an earlier connection, perhaps to another node.
#pragma once

#include "zookeeper/client.h"

// Handles the first frame of a connection. view NULL: there is no state yet. If the phase is
// ZK_JOINS afterwards, the caller must submit `command`.
void zk_join(struct zk_client *client, const uint8_t *frame, size_t length, struct view *view,
             struct buffer *command);
// Whether it has waited too long for its session, and should try another node.
bool zk_join_is_late(const struct zk_client *client, uint64_t now_ns);
// What was submitted for it has come back.
void zk_join_settle(struct zk_client *client, const struct zk_pending *pending);
// Counts it among the guests, or no longer. False: there are too many already.
bool zk_join_count(struct zk_client *client);
// The session was taken over: looks whether nobody else did so since.
void zk_join_claim(struct zk_client *client, struct view *view);
