// SPDX-License-Identifier: Apache-2.0
// Converts a finished reply to a response of the HTTP library.
#pragma once

#include <microhttpd.h>

#include "api/http/kept_replies.h"
#include "api/request.h"

// Queues the reply. If *used is not NULL, return it with kept_replies_give when the request has
// ended. If it is NULL, the request's buffers must stay valid until then.
enum MHD_Result http_reply_queue(struct MHD_Connection *connection, const struct request *request,
                                 struct kept_replies *kept, struct kept_reply **used);
// Queues a reply whose body `response` produces. Takes over the reference to `response`.
enum MHD_Result http_reply_queue_stream(struct MHD_Connection *connection,
                                        const struct request *request,
                                        struct MHD_Response *response);
