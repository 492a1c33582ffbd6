// SPDX-License-Identifier: Apache-2.0
// Serves ZooKeeper's clients on the HTTP port, with the same znodes and sessions. Its threads wait
// only for their sockets. Reads come from the database; changes go through the backend.
#pragma once

#include "edge/backend.h"
#include "edge/frontend.h"
#include "edge/protocol.h"
#include "storage/view/live.h"
#include "zookeeper/settings.h"

struct zookeeper;

// Starts the threads. `backend` and `frontend` must outlive the result. Clients get no session
// until zookeeper_open.
struct zookeeper *zookeeper_start(const struct zookeeper_settings *settings,
                                  const struct backend *backend, struct frontend *frontend);
// Returns the callbacks with which the door recognizes ZooKeeper's clients and passes them on.
struct protocol zookeeper_protocol(struct zookeeper *zookeeper);
// Starts serving. `live` must be at `zxid` or later, and must outlive `zookeeper`. Call it once,
// and zookeeper_applied for all later changes.
void zookeeper_open(struct zookeeper *zookeeper, struct live *live, uint64_t zxid);
// The thread that changes the database calls these after each commit. First it reports each session
// that the commit opened, bound or ended (0: any may have been), and the position's `access_zxid`.
// Then, after delivering the results of the commands, it reports the zxid that it has reached.
void zookeeper_session_changed(struct zookeeper *zookeeper, uint64_t session);
void zookeeper_access_changed(struct zookeeper *zookeeper, uint64_t access_zxid);
void zookeeper_applied(struct zookeeper *zookeeper, uint64_t zxid);
// Appends the metrics in Prometheus's format. Thread: any.
void zookeeper_metrics(const struct zookeeper *zookeeper, struct buffer *text);
// Fills in the figures of the state and of the clients. Thread: any.
void zookeeper_figures(const struct zookeeper *zookeeper, struct figures *figures);
// Gives the requests in flight a few seconds to be answered, closes all connections and ends the
// threads. The backend must complete those requests. Requires door_close. NULL is allowed.
void zookeeper_close(struct zookeeper *zookeeper);
// Requires zookeeper_close, and that the apply thread has ended. NULL is allowed.
void zookeeper_free(struct zookeeper *zookeeper);
