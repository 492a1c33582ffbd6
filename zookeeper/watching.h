// SPDX-License-Identifier: Apache-2.0
// Handles requests that set, check or remove watches. Each takes effect at the position of the view
// from which it is answered.
#pragma once

#include "zookeeper/client.h"

// Checks that the client may set the watches that the request asks for, and that there is memory
// for them. Errors: NO_AUTH, OPERATION_TIMEOUT.
enum zk_error zk_watching_admit(struct zk_client *client, const struct zk_call *call);
// Sets a watch on the path that was read, if the request asks for one. `error` is the result of the
// read. After an error, only an EXISTS of a missing znode sets a watch.
void zk_watching_begin(struct zk_client *client, const struct zk_call *call, enum zk_error error);
// Answers ADD_WATCH, CHECK_WATCHES and REMOVE_WATCHES.
enum zk_error zk_watching_change(struct zk_client *client, const struct zk_call *call);
// Restores the watches of an earlier connection, from SET_WATCHES or SET_WATCHES2. It sends missed
// events immediately, so no reply may be half written. Returns ZK_CONTINUES when done,
// ZK_NEEDS_VIEW if it must be called again with the same call in another iteration, and ZK_WAITS if
// it cannot finish.
enum zk_progress zk_watching_renew(struct zk_client *client, struct zk_call *call,
                                   struct view *view);
