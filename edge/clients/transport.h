// SPDX-License-Identifier: Apache-2.0
// A client's socket, with its TLS if it has any. The door passes it to a protocol, and from then on
// it belongs to one thread. Nothing here blocks.
#pragma once

#include <sys/types.h>

#include "base/bytes.h"
#include "base/credentials/tls.h"
#include "edge/clients/client_address.h"

enum { TRANSPORT_READ_LEAST = TLS_READ_LEAST };

// Assigning the struct moves what it owns.
struct transport {
    int fd;          // -1: closed
    struct tls *tls; // NULL: none
    // What the door has decrypted to find the protocol. It precedes the data of transport_read, and
    // poll does not report it, so the protocol must take it first.
    struct buffer early;
    struct client_address address;
    char *subject, *java_subject; // own those of `address`
};

// Like recv and send, with the rules of tls_read and tls_write. `size` must be at least
// TRANSPORT_READ_LEAST. The end of the client's data is 0 or ECONNRESET.
ssize_t transport_read(struct transport *transport, void *into, size_t size);
ssize_t transport_write(struct transport *transport, const void *data, size_t length);
// Returns whether a call that returned `result` must be repeated when the socket is ready. Reads
// errno.
bool transport_must_wait(ssize_t result);
// Closes the sending half.
void transport_end_output(struct transport *transport);
// Closes the socket. `address` stays valid until transport_deinit.
void transport_close(struct transport *transport);
// Closes the socket if it is open, and frees the rest.
void transport_deinit(struct transport *transport);
