// SPDX-License-Identifier: Apache-2.0
// libmicrohttpd cannot take over a finished TLS handshake. So each TLS connection in that library
// has a relay: a tunnel (tunnel.h) that its worker drives. Thread: that worker, for all functions.
#pragma once

#include <stdatomic.h>

#include "api/http/worker.h"
#include "edge/clients/admission.h"
#include "edge/clients/transport.h"

struct relays; // those of one worker
struct relay;

// All arguments are borrowed.
struct relays *relays_new(struct worker *worker, struct admission *admission);
// Frees relays that have ended or timed out. Returns the ms until the next timeout, or
// WORKER_FOR_EVER. Call it in the worker's `finish`.
int relays_finish(struct relays *relays);
// Returns whether a released relay still has data for its client.
bool relays_are_leaving(const struct relays *relays);
// Requires that every relay was released.
void relays_free(struct relays *relays);

// Takes over the transport and its count in the admission. Stores the socket for the library in
// *fd, which the caller owns. Returns NULL, and takes nothing, if descriptors are short. The
// relay sets *input whenever it has passed something on.
struct relay *relay_open(struct relays *relays, struct transport transport, bool *input, int *fd);
// Makes the relay set *cut before it disconnects a client whose certificate is revoked. The flag is
// borrowed until relay_release.
void relay_report_cut(struct relay *relay, atomic_bool *cut);
// Returns how many bytes the relay has decrypted.
uint64_t relay_received(const struct relay *relay);
// Frees the relay instead of relay_release, and returns the transport with its count in the
// admission. Appends what the client has not got to `unsent`. Call it in the worker's `finish`.
struct transport relay_dissolve(struct relay *relay, struct buffer *unsent);
// Reports that the library has closed its socket, or is about to. Until then, the transport stays
// open. Afterwards the relay lasts while the client reads the rest.
void relay_release(struct relay *relay);
