// SPDX-License-Identifier: Apache-2.0
// The requests of one connection.
//
// Requests are handled in order, and replies leave in the same order. Changes are submitted without
// waiting for each other. A read waits until earlier changes are answered, and the requests after
// it stay unread in `in` meanwhile.
#pragma once

#include "zookeeper/client.h"

// Handles what was said, as far as that goes without waiting. view NULL: there is none now.
enum zk_progress zk_conversation_run(struct zk_client *client, struct view *view);
// The barrier of the client has come back.
void zk_conversation_pass(struct zk_client *client);
// Whether there is room for more of what it says.
bool zk_conversation_hears(const struct zk_client *client);
// The connection ends. A session that an anonymous client has opened ends with it, so that such
// clients cannot fill the state. So does one that it has taken over, if it had time to authenticate;
// otherwise a client whose user is deleted could keep its locks by reconnecting.
void zk_conversation_leave(struct zk_client *client);
