// SPDX-License-Identifier: Apache-2.0
// The connections that the door holds: those whose protocol is not known yet, refused ones, and
// those that use TLS. Only the door's thread uses this module.
#pragma once

#include "edge/door.h"

struct visitors;

// All three arguments are borrowed. `tls` is NULL if there is no TLS.
struct visitors *visitors_new(const struct door_settings *settings, struct tls_context *tls,
                              struct lobby *lobby);
// Closes the connections that are left.
void visitors_free(struct visitors *visitors);
// Takes over a non-blocking socket. `refusal` is the result of admission_enter.
void visitors_add(struct visitors *visitors, int fd, const struct client_address *address,
                  enum error refusal);

// Call visitors_serve when this descriptor is readable, or after visitors_wait_ms.
int visitors_fd(const struct visitors *visitors);
int visitors_wait_ms(const struct visitors *visitors, int most_ms);
// Does a bounded part of the work: first bytes, then TLS records, one handshake, and timeouts.
void visitors_serve(struct visitors *visitors);

// Called when the door closes: cuts the timeout for a connection's first bytes to half a second.
void visitors_hurry(struct visitors *visitors);
// Returns whether every admitted connection has reached its protocol, and no TLS record is waiting.
bool visitors_are_settled(const struct visitors *visitors);
// Passes on, refuses or closes all connections that have no protocol yet. No protocol is called
// afterwards.
void visitors_shut(struct visitors *visitors);
// Returns whether any TLS connection is still open.
bool visitors_are_carried(const struct visitors *visitors);
