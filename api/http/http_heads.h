// SPDX-License-Identifier: Apache-2.0
// Handles request heads that the HTTP library refuses by itself because they do not fit into its
// memory. The library replies with an HTML page, and with a malformed reply if cookies are the
// cause. This module sends a problem instead, if it can tell which connection was refused.
#pragma once

#include <stdarg.h>

#include "api/http/connection.h"

// The request heads that one worker is receiving. A zeroed struct is empty.
struct heads {
    unsigned count;
    struct connection *latest; // NULL once its head is complete
};

// Records that the request line has arrived. Thread: the worker's, for all three functions.
void heads_begin(struct heads *heads, struct connection *connection);
// Records that the head is complete or the connection closed. Allowed without heads_begin.
void heads_end(struct connection *connection);
// Inspects a log message of the library, which precedes the library's own reply. Sends the problem
// if the message reports headers that are too large.
void heads_inspect_log(struct heads *heads, const char *format, va_list arguments);
