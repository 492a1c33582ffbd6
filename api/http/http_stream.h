// SPDX-License-Identifier: Apache-2.0
// Connects a stream (stream.h) to the HTTP library.
#pragma once

#include <microhttpd.h>

#include "api/http/connection.h"

// Queues the reply whose body is the request's stream.
enum MHD_Result http_stream_queue(struct connection *connection);
