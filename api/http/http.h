// SPDX-License-Identifier: Apache-2.0
// The HTTP server. This interface hides its libraries from the rest of the program.
#pragma once

#include "api/request.h"
#include "base/failure.h"
#include "edge/protocol.h"

struct http;

// Starts the worker threads. Errors: IO.
enum error http_start(struct service *service, struct http **http, struct failure *failure);
// Returns the HTTP protocol for the door. Valid until http_stop.
struct protocol http_protocol(struct http *http);
// Waits until the requests in flight are answered, stops the workers and frees everything. Clients
// that are slow to send or read get only a few seconds. The door must be closed. The backend must
// keep completing parked requests until this returns.
void http_stop(struct http *http);
