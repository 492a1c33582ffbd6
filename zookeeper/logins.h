// SPDX-License-Identifier: Apache-2.0
// The SASL requests of a connection. Each request and each reply holds one token. Clients send
// nothing else until they have the last reply, and they do not survive AuthFailed.
#pragma once

#include "zookeeper/call.h"
#include "zookeeper/client.h"

// Handles a SASL request. After ZK_WAITS with `login.waits`, the worker gets the client back
// through the port `passed`, and the same request must be handled again.
enum zk_progress zk_login_handle(struct zk_client *client, struct zk_call *call, struct view *view);
// Notes that the step for which the client waited is complete.
void zk_login_resume(struct zk_client *client);
// Call it when the client gets its session.
void zk_login_expect(struct zk_client *client);
// Returns whether the client is in an exchange, or may be about to begin one. Avoid closing such a
// connection, because kazoo takes that for AuthFailed.
bool zk_login_is_expected(const struct zk_client *client, uint64_t now_ns);
// Ends the exchange, if there is one. Call it when the connection closes.
void zk_login_end(struct zk_client *client);
// Appends the counts of logins in Prometheus's format. Thread: any.
void zk_login_metrics(const struct zk_service *service, struct buffer *text);
