// SPDX-License-Identifier: Apache-2.0
// Sends a range of a checkpoint download (storage/durable/download.h) as the body of a reply. The
// file is read piece by piece.
#pragma once

#include <microhttpd.h>

#include "api/http/connection.h"

// Queues a reply whose body is the range of `reply.download`.
enum MHD_Result http_download_queue(struct connection *connection);
