// SPDX-License-Identifier: Apache-2.0
// A thread with its share of the connections: their sockets, their watches, and one view of the state for each of its turns.
#pragma once

#include "zookeeper/service.h"

struct zk_worker;

// Starts the thread.
struct zk_worker *zk_worker_start(struct zk_service *service);
// Takes over a socket that was counted in (edge/admission.h). Thread: any, as of all below but the last two.
void zk_worker_adopt(struct zk_worker *worker, int fd, const struct client_address *address);
// As zookeeper_session_changed.
void zk_worker_session_changed(struct zk_worker *worker, uint64_t session);
// service->answered has risen.
void zk_worker_applied(struct zk_worker *worker);
// Answers what is under way, closes all connections and ends the thread.
void zk_worker_stop(struct zk_worker *worker);
void zk_worker_free(struct zk_worker *worker);
