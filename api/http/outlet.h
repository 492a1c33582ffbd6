// SPDX-License-Identifier: Apache-2.0
// An outlet writes a stream (stream.h) of HTTP/1.1 to the client's socket, after the connection has
// left the HTTP library (handover.h). So a stream needs neither the library's memory nor a relay.
// If the client sends another request after the stream, the connection returns to the library.
// Thread: the worker, for all functions.
#pragma once

#include "api/http/connection.h"

struct outlets; // those of one worker

// Takes over a transport that the admission counts. `parsed` is as in struct client.
typedef void (*outlet_return)(void *context, struct transport transport, uint64_t parsed);

// All arguments are borrowed.
struct outlets *outlets_new(struct service *service, struct worker *worker, outlet_return give_back,
                            void *context);
// Closes the connections that have timed out. Returns the ms until the next timeout, or
// WORKER_FOR_EVER. Call it in the worker's `finish`.
int outlets_finish(struct outlets *outlets);
// Closes all connections. None may be parked.
void outlets_stop(struct outlets *outlets);
// Requires outlets_stop, unless there has been no outlet.
void outlets_free(struct outlets *outlets);

// Takes over the connection with the results of handover_finish, and sends its reply.
void outlet_open(struct outlets *outlets, struct connection *connection, struct transport transport,
                 struct buffer unsent);
