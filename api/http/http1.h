// SPDX-License-Identifier: Apache-2.0
// HTTP/1.1 for one worker: daemons of libmicrohttpd, the relays of its TLS connections, and the
// outlets of its streams.
//
// To resume one connection, a daemon walks all of its suspended ones. So a worker starts another
// daemon for every API_DAEMON_CONNECTIONS connections, and long polls cost the others little.
//
// The library's own threads are not used, for two reasons. First, their loop blocks for ever when
// the number of ready sockets is exactly what one epoll_wait can return (128 in version 0.9.75):
// the library takes a full array as a sign of more, and waits again with the same timeout. Second,
// each resume from another thread costs them a system call, while here a whole burst costs one.
#pragma once

#include "api/http/connection.h"

struct http1;

// Returns how much of a connection's memory a request head may use, so that the head of any reply
// still fits.
size_t http1_head_memory(const struct api_limits *limits);

// The arguments are borrowed, and the worker must not run yet. `pace` limits the library's log
// lines. `share` is the worker's part of the limit on connections, which limits its daemons.
// Returns NULL, with errno, if the library cannot start.
struct http1 *http1_new(struct connections *connections, struct worker *worker,
                        struct log_pace *pace, uint32_t share);
// Takes over a counted connection. Thread: the worker's, for all functions below.
void http1_adopt(struct http1 *http1, struct transport transport);
// Runs the library if it has work. For the worker's `finish`, and with the same result.
int http1_finish(struct http1 *http1);
// Closes the connections. None may be suspended.
void http1_stop(struct http1 *http1);
// Returns whether all clients have their last replies, after http1_stop.
bool http1_is_done(const struct http1 *http1);
void http1_free(struct http1 *http1);
