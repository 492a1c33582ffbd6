// SPDX-License-Identifier: Apache-2.0
// close_notify is sent only if the socket has room. The protocols that use this module have their
// own framing, so their clients do not need it to detect a truncated reply.
#include "edge/clients/transport.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

ssize_t transport_read(struct transport *transport, void *into, size_t size)
{
    return transport->tls != NULL ? tls_read(transport->tls, into, size)
                                  : recv(transport->fd, into, size, MSG_DONTWAIT);
}

ssize_t transport_write(struct transport *transport, const void *data, size_t length)
{
    return transport->tls != NULL ? tls_write(transport->tls, data, length)
                                  : send(transport->fd, data, length, MSG_DONTWAIT | MSG_NOSIGNAL);
}

bool transport_must_wait(ssize_t result)
{
    return result < 0 && (errno == EAGAIN || errno == EINTR);
}

void transport_end_output(struct transport *transport)
{
    if (transport->tls != NULL)
        tls_bye(transport->tls);
    shutdown(transport->fd, SHUT_WR);
}

void transport_close(struct transport *transport)
{
    if (transport->fd < 0)
        return;
    if (transport->tls != NULL)
        tls_bye(transport->tls);
    tls_free(transport->tls);
    transport->tls = NULL;
    close(transport->fd);
    transport->fd = -1;
}

void transport_deinit(struct transport *transport)
{
    transport_close(transport);
    buffer_deinit(&transport->early);
    free(transport->subject);
    free(transport->java_subject);
}
