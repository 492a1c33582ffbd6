// SPDX-License-Identifier: Apache-2.0
// The REST interface of a node: HTTP, JSON and the contract in openapi/. It reads the database
// directly. It encodes every mutation as a command and passes it to the backend port, which the
// server provides. A request that has to wait is parked, so that it does not block its thread.
#pragma once

#include "api/options.h"
#include "base/failure.h"
#include "edge/backend.h"
#include "edge/frontend.h"
#include "edge/protocol.h"
#include "storage/view/live.h"

enum { API_DAEMON_CONNECTIONS = 256 }; // of one daemon of libmicrohttpd: see http1.h

struct api;

// Starts the workers, which immediately answer requests about the node itself (/livez, /readyz,
// /v1/cluster, ...). Requests that need the state wait for api_open, and get 503 `starting` at
// their deadline. `backend` and `frontend` must outlive the api. Errors: IO.
enum error api_start(const struct api_options *options, const struct backend *backend,
                     struct frontend *frontend, struct api **api, struct failure *failure);
// Starts to serve all requests. Open the hub next: that wakes the requests that arrived earlier.
// Reads use `live`, which must outlive the api. The backend's status must already contain the
// cluster's ID. Call this once.
void api_open(struct api *api, struct live *live);
// Returns the HTTP protocol for the door. It accepts any connection, so it must be the door's last
// protocol.
struct protocol api_protocol(struct api *api);
// Answers the requests in flight, closes the connections and frees everything. The backend must
// keep completing parked requests until this returns. The frontend must be draining and the door
// closed. NULL is allowed.
void api_stop(struct api *api);
