// SPDX-License-Identifier: Apache-2.0
// Lets the HTTP library write a stream (stream.h) whose connection cannot leave it (handover.h).
#pragma once

#include <microhttpd.h>

#include "api/http/connection.h"

// Queues the reply whose body is the request's stream. Requires `has_chunks`.
enum MHD_Result http_stream_queue(struct connection *connection);
