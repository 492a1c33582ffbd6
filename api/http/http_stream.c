// SPDX-License-Identifier: Apache-2.0
// The library calls read_next only while the request lasts, and the request owns the stream.
#include "api/http/http_stream.h"

#include "api/http/exchange.h"
#include "api/http/http_reply.h"

enum { BLOCK_BYTES = 1024 }; // unused for chunked replies, which are read into the send buffer

static ssize_t end_reply(struct connection *connection, char *into, bool is_cut)
{
    return is_cut ? connection_cut_reply(connection, into) : MHD_CONTENT_READER_END_OF_STREAM;
}

static ssize_t read_next(void *context, uint64_t position, char *into, size_t room)
{
    struct connection *connection = context;
    struct request *request = &connection->request;

    (void)position;
    connection->library->idle_runs = 0;
    if (connection->parked)
        connection_leave_park(connection);
    if (exchange_yield(request, connection->library->worker))
        return 0;
    ssize_t length = stream_read(request->reply.stream, into, room);
    exchange_hold_stream(request, 0);
    if (length > 0) {
        atomic_store(&connection->output, OUTPUT_RECENT);
        return length;
    }
    if (length < 0)
        return end_reply(connection, into, length == STREAM_BROKEN_OFF);
    if (!connection_await_stream(connection))
        return end_reply(connection, into, stream_is_cut(request->reply.stream));
    return 0;
}

enum MHD_Result http_stream_queue(struct connection *connection)
{
    struct MHD_Response *response = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES,
                                                                      read_next, connection, NULL);

    if (response == NULL)
        return MHD_NO;
    connection_begin_stream(connection);
    return http_reply_queue_stream(connection->handle, &connection->request, response);
}
