// SPDX-License-Identifier: Apache-2.0
// The library's log message does not name the connection. If the worker is receiving only one head,
// as it nearly always is, it must be that one. Otherwise the client gets the library's own reply.
#include "api/http/http_heads.h"

#include <string.h>

void heads_begin(struct heads *heads, struct connection *connection)
{
    connection->arriving = heads;
    heads->count++;
    heads->latest = connection;
}

void heads_end(struct connection *connection)
{
    struct heads *heads = connection->arriving;

    if (heads == NULL)
        return;
    connection->arriving = NULL;
    heads->count--;
    if (heads->latest == connection)
        heads->latest = NULL;
}

void heads_inspect_log(struct heads *heads, const char *format, va_list arguments)
{
    va_list copy;

    if (heads->count != 1 || heads->latest == NULL ||
        strstr(format, "HTTP response code is %u") == NULL)
        return;
    va_copy(copy, arguments);
    int status = (int)va_arg(copy, unsigned);
    va_end(copy);
    // Other statuses may belong to a connection whose request line has not arrived.
    if (status == error_entry(ERROR_HEADERS_TOO_LARGE)->status)
        connection_refuse(heads->latest, PHASE_READING, ERROR_HEADERS_TOO_LARGE,
                          "the request's headers and cookies are too large for the server's buffer "
                          "(--max-header-bytes)");
}
