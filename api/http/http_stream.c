// SPDX-License-Identifier: Apache-2.0
// The response holds its own reference to the stream, because the library does not guarantee
// whether it releases the response or the request first.
#include "api/http/http_stream.h"

#include <stdlib.h>

#include "api/http/exchange.h"
#include "api/http/http_reply.h"
#include "api/wire/stream.h"
#include "base/memory.h"

enum { BLOCK_BYTES = 1024 }; // unused for chunked replies, which are read into the send buffer

struct reading {
    struct connection *connection;
    struct stream *stream; // a reference
};

static void resume(void *context)
{
    struct connection *connection = context;

    connection->request.carrier->unpark_later(&connection->request);
}

static void hang_up(void *context, bool left)
{
    stream_hang_up(context, left);
}

static ssize_t end_reply(struct connection *connection, char *into, bool is_cut)
{
    if (is_cut || !connection->has_chunks)
        return connection_close_reply(connection, into);
    return MHD_CONTENT_READER_END_OF_STREAM;
}

// Parks the connection before the stream sleeps, because from then on any thread that wakes the
// stream may resume the connection.
static ssize_t read_next(void *context, uint64_t position, char *into, size_t room)
{
    struct reading *reading = context;
    struct request *request = &reading->connection->request;

    (void)position;
    reading->connection->library->idle_runs = 0;
    if (reading->connection->parked)
        connection_leave_park(reading->connection);
    if (exchange_yield(request, reading->connection->library->worker))
        return 0;
    ssize_t length = stream_read(reading->stream, into, room);
    exchange_hold_stream(request, 0);
    if (length > 0) {
        atomic_store(&reading->connection->output, OUTPUT_RECENT);
        return length;
    }
    if (length == STREAM_AT_END)
        return end_reply(reading->connection, into, false);
    if (length != 0 || !request->carrier->park(request))
        return end_reply(reading->connection, into,
                         length == STREAM_BROKEN_OFF || stream_is_cut(reading->stream));
    if (!stream_sleep(reading->stream))
        resume(reading->connection);
    return 0;
}

static void end(void *context)
{
    struct reading *reading = context;

    stream_unref(reading->stream);
    free(reading);
}

enum MHD_Result http_stream_queue(struct connection *connection)
{
    struct request *request = &connection->request;
    struct stream *stream = request->reply.stream;
    struct reading *reading = memory_zalloc(sizeof *reading);

    reading->connection = connection;
    reading->stream = stream_ref(stream);
    struct MHD_Response *response =
        MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES, read_next, reading, end);
    if (response == NULL) {
        end(reading);
        return MHD_NO;
    }
    stream_attach(stream, resume, connection);
    hangups_arm(request->service->frontend->hangups, &connection->hangup, hang_up, stream);
    return http_reply_queue_stream(connection->handle, request, response);
}
