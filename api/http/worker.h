// SPDX-License-Identifier: Apache-2.0
// A worker is one thread that runs the event loop of one libmicrohttpd daemon.
//
// The library's own threads are not used, for two reasons. First, their loop blocks for ever when
// the number of ready sockets is exactly what one epoll_wait can return (128 in version 0.9.75):
// the library takes a full array as a sign of more, and waits again with the same timeout. Second,
// each resume from another thread costs them a system call, while here a whole burst costs one.
#pragma once

#include <microhttpd.h>
#include <stdbool.h>

#include "edge/clients/client_address.h"
#include "edge/frontend.h"
#include "base/fifo.h"

struct worker;

// Takes over a daemon that was started with epoll, without threads and without a listening socket,
// and starts the thread. `adopting` counts the sockets that no daemon has taken yet; the caller
// must decrement it for each new connection. `adopting` and `frontend` are borrowed. Ownership:
// worker_stop.
struct worker *worker_start(struct MHD_Daemon *daemon, struct frontend *frontend,
                            atomic_size_t *adopting);
// Hands over an accepted, non-blocking socket. Thread: any.
void worker_adopt(struct worker *worker, int fd, const struct client_address *address);
// worker_resume resumes a connection that is suspended on this worker. The caller provides this
// struct, and must keep it valid until the connection's handler is called again. Thread: any.
struct worker_resume {
    struct fifo_link link;
    struct MHD_Connection *connection;
};
void worker_resume(struct worker *worker, struct worker_resume *resume);
// Like worker_resume, for one of many connections that are woken together. These are resumed in
// groups, so that a worker_resume in between does not wait for all of them.
void worker_resume_later(struct worker *worker, struct worker_resume *resume);
// Records that the daemon has called back, so this iteration is not idle. Thread: the worker's.
void worker_progress(struct worker *worker);
// Returns whether this iteration has taken so long that its remaining work should wait for the next
// one, to let newer and perhaps quicker requests run. Thread: the worker's.
bool worker_is_late(const struct worker *worker);
// Stops the thread and the daemon, and frees the worker. No connection may be suspended.
void worker_stop(struct worker *worker);
