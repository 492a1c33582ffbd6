// SPDX-License-Identifier: Apache-2.0
// A worker thread serves a share of the connections, with their sockets and watches. Each of its
// iterations opens at most one view of the state. A long read (long_read.h) keeps its view open
// beside those of later iterations.
#pragma once

#include "edge/clients/transport.h"
#include "zookeeper/service.h"

struct zk_worker;

// Starts the thread.
struct zk_worker *zk_worker_start(struct zk_service *service);
// Takes over a connection that the admission has counted. Thread: any, as for the next two.
void zk_worker_adopt(struct zk_worker *worker, struct transport transport);
// See zookeeper_session_changed.
void zk_worker_session_changed(struct zk_worker *worker, uint64_t session);
// Reports that `service->answered` has advanced.
void zk_worker_applied(struct zk_worker *worker);
// Gives the requests in flight up to three seconds to be answered, and closes all connections. The
// thread ends once the backend has completed their submissions and barriers.
void zk_worker_stop(struct zk_worker *worker);
void zk_worker_free(struct zk_worker *worker);
