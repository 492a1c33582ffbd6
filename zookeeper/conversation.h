// SPDX-License-Identifier: Apache-2.0
// The requests of one connection.
//
// Requests are handled in order, and replies are sent in the same order. Changes are submitted
// without waiting for each other. A read waits until earlier changes are answered. Until then, the
// requests after it stay in the client's `in` buffer.
#pragma once

#include "zookeeper/client.h"

// Gives the client one turn: handles received requests until one must wait, or until a limit on
// their number or time is reached. `view` may be NULL; a request that needs one then returns
// ZK_NEEDS_VIEW.
enum zk_progress zk_conversation_run(struct zk_client *client, struct view *view);
// Handles the completion of the client's read barrier.
void zk_conversation_pass(struct zk_client *client);
// A busy client sends no ping. If its requests have waited behind its bulk for a third of its
// timeout, it gets the reply to one all the same. Returns whether that has happened now.
bool zk_conversation_reassure(struct zk_client *client, uint64_t now_ns);
// Returns whether the input buffer has room, so that the socket should be read.
bool zk_conversation_wants_input(const struct zk_client *client);
// Called when the connection ends. A session that an anonymous client has opened ends with it, so
// that such clients cannot fill the state. So does a session that it has taken over, if it had time
// to authenticate. Otherwise a client whose user is deleted could keep its locks by reconnecting.
void zk_conversation_leave(struct zk_client *client);
// Replaces zk_conversation_run while the node stops. Handles no new requests except those of a
// login, and closes the connection once all others are answered.
enum zk_progress zk_conversation_drain(struct zk_client *client, struct view *view);
// Returns when the client has been silent or anonymous for too long, or 0 if it is not served.
uint64_t zk_conversation_deadline(const struct zk_client *client);
// Call it before a connection is closed because of a deadline.
void zk_conversation_expire(struct zk_client *client);
