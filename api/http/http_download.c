// SPDX-License-Identifier: Apache-2.0
// If the download is revoked, the connection is closed early. The client sees from Content-Length
// that the body is incomplete.
#include "api/http/http_download.h"

#include <poll.h>

#include "api/http/exchange.h"
#include "api/http/http_reply.h"

enum { PIECE_BYTES = 64 << 10 };

// With TLS, writes do not show that the client's socket has failed, because the tunnel keeps
// accepting data (tunnel.h).
static bool is_lost(const struct connection *connection)
{
    // No events: poll reports only errors and hangups.
    struct pollfd wire = {.fd = connection->client.wire};

    return poll(&wire, 1, 0) > 0;
}

static ssize_t read_piece(void *context, uint64_t position, char *into, size_t room)
{
    struct connection *connection = context;
    ssize_t length = -1;

    connection->library->idle_runs = 0;
    if (!is_lost(connection))
        length = exchange_read_download(&connection->request, position, into, room);
    return length >= 0 ? length : connection_cut_reply(connection, into);
}

enum MHD_Result http_download_queue(struct connection *connection)
{
    const struct request *request = &connection->request;
    struct MHD_Response *response = MHD_create_response_from_callback(
        request->reply.download_length, PIECE_BYTES, read_piece, connection, NULL);

    if (response == NULL)
        return MHD_NO;
    MHD_set_connection_option(connection->handle, MHD_CONNECTION_OPTION_TIMEOUT,
                              (unsigned)PAUSE_MAX_S);
    connection->has_backup_timeout = true;
    return http_reply_queue_stream(connection->handle, request, response);
}
