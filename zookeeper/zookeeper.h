// SPDX-License-Identifier: Apache-2.0
// Serves ZooKeeper's clients on the HTTP port, with the same znodes and sessions. Its threads wait
// only for their sockets. Reads come from the live state; changes go through the backend.
#pragma once

#include "edge/backend.h"
#include "edge/lobby.h"
#include "edge/protocol.h"
#include "storage/state/live.h"
#include "zookeeper/settings.h"

struct zookeeper;

// Starts the threads. Backend and lobby must outlive it. Clients are sent away until zookeeper_open.
struct zookeeper *zookeeper_start(const struct zookeeper_settings *settings,
                                  const struct backend *backend, struct lobby *lobby);
// What its clients say first, for the door. They are told apart from others by that.
struct protocol zookeeper_protocol(struct zookeeper *zookeeper);
// Serves from now on. `live` is at `zxid` or further, and must outlive it; zookeeper_applied is called for all that
// comes later. Once.
void zookeeper_open(struct zookeeper *zookeeper, struct live *live, uint64_t zxid);
// These are to be called by the thread that changes the live state: after a commit for each session that was opened, bound
// or ended by it (0: any may have been), and then, when the results of its commands were handed out, with the zxid that
// it has reached.
void zookeeper_session_changed(struct zookeeper *zookeeper, uint64_t session);
void zookeeper_applied(struct zookeeper *zookeeper, uint64_t zxid);
// Appends its metrics as Prometheus reads them. Thread: any.
void zookeeper_metrics(const struct zookeeper *zookeeper, struct buffer *text);
// Fills in the figures of the state and of the clients. Thread: any.
void zookeeper_figures(const struct zookeeper *zookeeper, struct figures *figures);
// Answers what is under way, which the backend must complete, closes all connections and ends the threads. The door must be
// closed. NULL is allowed.
void zookeeper_close(struct zookeeper *zookeeper);
// Requires zookeeper_close, and that the apply thread has ended. NULL is allowed.
void zookeeper_free(struct zookeeper *zookeeper);
