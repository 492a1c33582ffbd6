// SPDX-License-Identifier: Apache-2.0
// The warnings about clients that the door refuses, each with the option that would help. All
// threads of the door share one log, and each reason appears at most once a minute.
#pragma once

#include "base/errors.h"
#include "edge/clients/refusal_log.h"
#include "edge/clients/transport.h"

// All zero at first.
struct door_log {
    struct refusal_log overloaded, crowded_address, plain, no_certificate, no_subject;
    struct refusal_log failed_handshakes[TLS_FAULTS], aborted_handshakes;
};

// `error` is OVERLOADED, TOO_MANY_REQUESTS or TLS_REQUIRED.
void door_log_refusal(struct door_log *log, const struct client_address *client, enum error error);
// The client began with TLS, and the node has no certificate.
void door_log_no_certificate(struct door_log *log, const struct client_address *client);
// The client's certificate is valid, but java_subject_of gave no text.
void door_log_no_subject(struct door_log *log, const struct client_address *client);
// tls_handshake has failed with EPROTO.
void door_log_failed_handshake(struct door_log *log, const struct transport *transport);
// The door has given up a handshake.
void door_log_aborted_handshake(struct door_log *log, const struct client_address *client,
                                const char *reason);
