// SPDX-License-Identifier: Apache-2.0
// The connections that one thread of the door holds: those whose protocol is not known yet, refused
// ones, and those in a TLS handshake.
#pragma once

#include "edge/door/door.h"
#include "edge/door/door_log.h"

struct door_connections;

// Takes over a connection that begins with TLS.
typedef void (*door_pass)(void *context, struct transport transport);

// `settings`, `frontend` and `log` are borrowed. If `pass` is NULL, this thread does the
// handshakes.
struct door_connections *door_connections_new(const struct door_settings *settings,
                                              struct frontend *frontend, struct door_log *log,
                                              door_pass pass, void *context);
// Closes the connections that are left.
void door_connections_free(struct door_connections *connections);
// Takes over a non-blocking transport. `refusal` is the result of admission_enter. With
// `tls_only`, a client that begins without TLS is refused.
void door_connections_add(struct door_connections *connections, struct transport transport,
                          enum error refusal, bool tls_only);

// Call door_connections_serve when this descriptor is readable, or after door_connections_wait_ms.
int door_connections_fd(const struct door_connections *connections);
int door_connections_wait_ms(const struct door_connections *connections, int most_ms);
// Does a bounded part of the work: first bytes, then one handshake, and timeouts.
void door_connections_serve(struct door_connections *connections);

// Called when the door closes: cuts the timeout for a connection's first bytes to half a second.
void door_connections_hurry(struct door_connections *connections);
// Returns whether every admitted connection has left.
bool door_connections_are_settled(const struct door_connections *connections);
// Passes on, refuses or closes all connections that have no protocol yet. No protocol is called
// afterwards.
void door_connections_shut(struct door_connections *connections);
