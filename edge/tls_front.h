// SPDX-License-Identifier: Apache-2.0
// TLS in front of a protocol that knows nothing of it, on the port where it is also spoken in clear: the first byte of a
// connection decides. A thread of its own shakes hands and carries what is said (tunnel.h), so that neither the acceptor nor
// the workers of the protocol wait for a handshake.
//
// The TLS of libmicrohttpd 0.9.75 takes less processor time, but is not used. It runs handshakes on
// the threads that serve requests, and with epoll it spins while a client is silent.
#pragma once

#include "base/failure.h"
#include "edge/admission.h"
#include "edge/protocol.h"
#include "edge/turns.h"

struct tls_front;

// Descriptors that one connection under TLS takes: the client's, the pair, and the protocol's hold on the client's.
enum { TLS_FRONT_DESCRIPTORS = 4 };

struct tls_front_settings {
    const char *certificate; // PEM files, read again when they change; borrowed
    const char *key;
    const char *
        authority; // whose certificates clients may show (client_address.h); NULL: none. Borrowed, as is:
    const char *apart;     // an authority that it must not descend from; NULL: none
    const char *protocol;  // what is spoken behind, as ALPN names it; borrowed
    uint64_t handshake_ms; // from the first byte to the end; 10 s at most
    struct admission *admission;
    struct turn *turn; // of its thread; borrowed, as the admission is
};

// `behind` must serve until tls_front_stop. Errors: IO, with a sentence that names the file.
enum error tls_front_start(const struct tls_front_settings *settings, const struct protocol *behind,
                           struct tls_front **front, struct failure *failure);
// The protocol behind and TLS, as the acceptor is to see them.
struct protocol tls_front_protocol(struct tls_front *front);
// When the certificate that new clients see ends, in seconds since 1970. Thread: any.
uint64_t tls_front_certificate_end_s(const struct tls_front *front);
// Gives those who are at their handshake a moment to get behind. The door must be closed.
void tls_front_settle(struct tls_front *front);
// Gives the clients a moment to take what the protocol has said, and frees everything. The protocol must have closed all
// its connections, and stopped.
void tls_front_stop(struct tls_front *front);
