// SPDX-License-Identifier: Apache-2.0
// If the download is revoked, the connection is closed early. The client sees from Content-Length
// that the body is incomplete.
#include "api/http/http_download.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/http/http_reply.h"
#include "base/clock.h"
#include "base/memory.h"

enum { PIECE_BYTES = 64 << 10, HEADER_MAX = 96 };

struct reading {
    struct connection *connection;
    struct download *download; // a reference
    uint64_t offset;           // start of the range in the file
    struct api_metrics *metrics;
};

static ssize_t read_piece(void *context, uint64_t position, char *into, size_t room)
{
    const struct reading *reading = context;
    uint64_t offset = reading->offset + position;
    uint64_t left = download_file(reading->download)->bytes - offset;
    size_t length = left < room ? (size_t)left : room;

    worker_progress(reading->connection->worker);
    if (connection_is_lost(reading->connection) ||
        download_read(reading->download, offset, into, length) != ERROR_OK) {
        connection_abort_reply(reading->connection);
        return MHD_CONTENT_READER_END_WITH_ERROR;
    }
    if (length == left)
        atomic_store(&reading->metrics->backup_s, clock_wall_ms() / 1000);
    return (ssize_t)length;
}

static void end(void *context)
{
    struct reading *reading = context;

    download_unref(reading->download);
    free(reading);
}

static void add_headers(struct MHD_Response *response, const struct reply *reply)
{
    uint64_t bytes = download_file(reply->download)->bytes;
    char text[HEADER_MAX];

    MHD_add_response_header(response, MHD_HTTP_HEADER_ACCEPT_RANGES, "bytes");
    snprintf(text, sizeof text, "attachment; filename=\"curlew-%" PRIu64 ".backup\"",
             download_zxid(reply->download));
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_DISPOSITION, text);
    if (reply->status != MHD_HTTP_PARTIAL_CONTENT)
        return;
    snprintf(text, sizeof text, "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64, reply->download_offset,
             reply->download_offset + reply->download_length - 1, bytes);
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_RANGE, text);
}

enum MHD_Result http_download_queue(struct connection *connection)
{
    const struct request *request = &connection->request;
    const struct reply *reply = &request->reply;
    struct reading *reading = memory_zalloc(sizeof *reading);

    reading->connection = connection;
    reading->download = download_ref(reply->download);
    reading->offset = reply->download_offset;
    reading->metrics = &request->service->metrics;
    struct MHD_Response *response = MHD_create_response_from_callback(
        reply->download_length, PIECE_BYTES, read_piece, reading, end);
    if (response == NULL) {
        end(reading);
        return MHD_NO;
    }
    add_headers(response, reply);
    MHD_set_connection_option(connection->handle, MHD_CONNECTION_OPTION_TIMEOUT,
                              (unsigned)PAUSE_MAX_S);
    connection->has_backup_timeout = true;
    return http_reply_queue_stream(connection->handle, request, response);
}
