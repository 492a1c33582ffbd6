// SPDX-License-Identifier: Apache-2.0
// Gives a connection its session: a new one, or that of an earlier connection, possibly to another
// node.
#pragma once

#include "zookeeper/client.h"

// Handles the first frame of a connection. `view` is NULL if there is no state yet. If the phase is
// ZK_JOINING afterwards, the caller must submit `command`.
void zk_join(struct zk_client *client, const uint8_t *frame, size_t length, struct view *view,
             struct buffer *command);
// Returns whether the client has waited too long for its session, and should try another node.
bool zk_join_is_late(const struct zk_client *client, uint64_t now_ns);
// Handles the result of the command from zk_join.
void zk_join_settle(struct zk_client *client, const struct zk_pending *pending);
// Updates whether the client counts towards the limit on anonymous clients. Returns false if that
// limit refuses it.
bool zk_join_count(struct zk_client *client);
// Logs what the client lacks, if it has no rights.
void zk_join_check_grants(const struct zk_client *client);
// Completes the takeover of a session, unless another connection has taken it over since. If the
// phase is ZK_JOINING afterwards, the takeover needs another attempt: the caller must submit
// `command`.
void zk_join_claim(struct zk_client *client, struct view *view, struct buffer *command);
