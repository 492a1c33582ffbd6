// SPDX-License-Identifier: Apache-2.0
// Sockets between nodes: their options, their addresses as text, and the listening socket.
#pragma once

#include <sys/socket.h>

#include "base/failure.h"
#include "paxos/net/types.h"

enum { ADDRESS_TEXT_MAX = 64 }; // bytes of an address and port as text, with NUL

// Formats an address: "10.0.0.1:2190", "[::1]:2190".
void address_text(const struct sockaddr *address, char text[ADDRESS_TEXT_MAX]);
// Formats the address of a connection's other end, or "unknown" if it has disconnected.
void address_of_peer(int fd, char text[ADDRESS_TEXT_MAX]);
// Returns whether a socket is connected to itself. TCP does that if no process listens on the
// dialled port, and the kernel picks the same port as the source.
bool address_is_own(int fd);

// Sets the options of every connection: no delay, keepalive, and a timeout for sent bytes that stay
// unacknowledged for `silence_ms`.
void address_tune(int fd, uint64_t silence_ms);
// Gives the socket priority over other traffic in this host's send queue.
void address_tune_heartbeat(int fd);
// Limits the unsent bytes that the kernel takes from a bulk connection.
void address_tune_bulk(int fd);

// Opens a non-blocking listening socket, and returns it with its port. It listens on `address`, or
// on all IPv4 addresses if the host is a name other than "localhost". For a name with only IPv6
// addresses, it also listens on all IPv6 addresses. Errors: IO, with a message that names the
// address.
enum error address_listen(const struct peer_address *address, int *fd, uint16_t *port,
                          struct failure *failure);
