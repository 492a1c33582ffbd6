// SPDX-License-Identifier: Apache-2.0
// The connections that the door holds: those whose protocol is not known yet, refused ones, and
// those that use TLS. Only the door's thread uses this module.
#pragma once

#include "edge/door/door.h"

struct door_connections;

// Both arguments are borrowed.
struct door_connections *door_connections_new(const struct door_settings *settings,
                                              struct frontend *frontend);
// Closes the connections that are left.
void door_connections_free(struct door_connections *connections);
// Takes over a non-blocking socket. `refusal` is the result of admission_enter.
void door_connections_add(struct door_connections *connections, int fd,
                          const struct client_address *address, enum error refusal);

// Call door_connections_serve when this descriptor is readable, or after door_connections_wait_ms.
int door_connections_fd(const struct door_connections *connections);
int door_connections_wait_ms(const struct door_connections *connections, int most_ms);
// Does a bounded part of the work: first bytes, then TLS records, one handshake, and timeouts.
void door_connections_serve(struct door_connections *connections);

// Called when the door closes: cuts the timeout for a connection's first bytes to half a second.
void door_connections_hurry(struct door_connections *connections);
// Returns whether every admitted connection has reached its protocol, and no TLS record is waiting.
bool door_connections_are_settled(const struct door_connections *connections);
// Passes on, refuses or closes all connections that have no protocol yet. No protocol is called
// afterwards.
void door_connections_shut(struct door_connections *connections);
// Returns whether any TLS connection is still open.
bool door_connections_are_carried(const struct door_connections *connections);
