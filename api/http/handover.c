// SPDX-License-Identifier: Apache-2.0
// The library may have read the beginning of a further request, which would be lost with its
// memory. So a connection that can be used again leaves only if the parsed requests account for
// every received byte. The library does not report the framing of chunks, nor empty lines between
// requests. After those, all streams of the connection stay in the library.
#include "api/http/handover.h"

#include <fcntl.h>
#include <microhttpd.h>
#include <string.h>

#include "api/http/exchange.h"
#include "base/memory.h"

// Returns the memory to which the values point from now on.
static char *copy_values(struct headers *headers)
{
    size_t bytes = 1;

    for (size_t i = 0; i < HEADER_COUNT; i++)
        bytes += headers->value[i] != NULL ? strlen(headers->value[i]) + 1 : 0;
    char *copy = memory_alloc(bytes), *next = copy;
    for (size_t i = 0; i < HEADER_COUNT; i++) {
        const char *value = headers->value[i];
        if (value == NULL)
            continue;
        headers->value[i] = next;
        next = stpcpy(next, value) + 1;
    }
    return copy;
}

static bool asks_to_close(const struct connection *connection)
{
    const char *options = MHD_lookup_connection_value(connection->handle, MHD_HEADER_KIND,
                                                      MHD_HTTP_HEADER_CONNECTION);

    return options != NULL && strcasestr(options, "close") != NULL;
}

static bool has_parsed_all(const struct client *client)
{
    return client->parsed == (client->relay != NULL ? relay_received(client->relay)
                                                    : client_host_received(client->wire));
}

bool handover_begin(struct connection *connection)
{
    struct request *request = &connection->request;

    connection->is_reusable =
        connection->has_chunks && !asks_to_close(connection) && !exchange_ends_connection(request);
    if (connection->is_reusable && !has_parsed_all(&connection->client))
        return false;
    connection->header_values = copy_values(&request->headers);
    return true;
}

// The hangup is registered under the number of its descriptor. Other threads use that number too.
static void use_socket(struct connection *connection, int fd)
{
    hangups_forget(connection->request.service->frontend->hangups, &connection->hangup);
    pthread_mutex_lock(&connection->owner->lock);
    connection->fd = connection->client.wire = connection->hangup.fd = fd;
    pthread_mutex_unlock(&connection->owner->lock);
}

bool handover_finish(struct connection *connection, struct transport *transport,
                     struct buffer *unsent)
{
    struct client *client = &connection->client;

    if (client->relay != NULL) {
        *transport = relay_dissolve(client->relay, unsent);
        client->relay = NULL;
        client->parsed = 0; // the next relay counts again
    } else {
        *transport = (struct transport){.fd = fcntl(client->wire, F_DUPFD_CLOEXEC, 0),
                                        .address = client->address};
        if (transport->fd < 0)
            return false;
    }
    use_socket(connection, transport->fd);
    connection->handle = NULL;
    return true;
}
