// SPDX-License-Identifier: Apache-2.0
// Takes a connection out of libmicrohttpd, so that an outlet (outlet.h) can write its stream. The
// library has no function for this. So the handover relies on these facts, which hold in the
// sources of the versions 0.9.75 and 1.0.1:
//
// - If the request's handler returns MHD_NO without a reply, the library sends nothing. It logs an
//   error, reports the request as completed and frees its memory (call_connection_handler). It
//   reads nothing more.
// - In the same MHD_run, it reports the connection as closed, and only then closes its descriptor
//   (MHD_cleanup_connections).
// - With MHD_USE_TURBO, it does not shut that socket down (MHD_connection_mark_closed_), so a copy
//   of the descriptor stays usable.
// - It calls the handler only when it has sent all of the previous reply.
// - MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE is at most the number of bytes that the head had.
//
// Thread: the worker.
#pragma once

#include "api/http/connection.h"

// Call it in the handler. Returns false if the connection must stay in the library (http_stream.h).
// Otherwise the handler must return MHD_NO, and the request keeps a copy of its headers.
bool handover_begin(struct connection *connection);
// Call it when the library reports the connection as closed. Moves the client's connection to
// *transport, and what the client has not got of earlier replies to *unsent. Returns false if no
// descriptor is free; the connection must then be closed as usual.
bool handover_finish(struct connection *connection, struct transport *transport,
                     struct buffer *unsent);
