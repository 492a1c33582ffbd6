// SPDX-License-Identifier: Apache-2.0
// Refuses requests whose framing a proxy could read differently (RFC 9112 sections 6 and 11.2), and
// requests that a hostile web page could make a browser send (RFC 6454, DNS rebinding).
#pragma once

#include <stdbool.h>

#include "edge/clients/client_address.h"
#include "edge/access/credential.h"
#include "api/wire/headers.h"
#include "api/wire/problem.h"
#include "api/wire/target.h"

struct guard_rules {
    bool any_host;  // set on a closed node, for which a rebinding page has no credential
    bool needs_tls; // guard_transport applies
    const char *const *allowed_hosts;   // NULL-terminated
    const char *const *allowed_origins; // NULL-terminated
    const char *const *token_origins;   // NULL-terminated
    size_t header_bytes;                // limit on `headers.bytes`
    size_t header_memory;               // limit on `headers.memory`; the reply needs the rest
};

// How the operator has named an origin. The pages of a named origin may write, and read the
// replies (CORS).
enum origin_kind {
    ORIGIN_UNNAMED, // or the request has no Origin
    ORIGIN_ALLOWED, // --cors-origin
    ORIGIN_TOKEN,   // --cors-token-origin: cookies and client certificates do not count
};

enum origin_kind guard_origin(const struct guard_rules *rules, const struct headers *headers);
// Returns whether any origin is named, so that replies depend on Origin.
bool guard_names_origins(const struct guard_rules *rules);
// Returns whether the request comes from a page whose origin is neither named nor the node's own.
bool guard_is_foreign(const struct guard_rules *rules, const struct headers *headers,
                      const struct target *target);
// Checks what must be valid before the body can be read. After an error the connection must be
// closed, because the start of the next request is unknown. Errors: BAD_REQUEST, HEADERS_TOO_LARGE.
enum error guard_framing(const struct guard_rules *rules, const struct headers *headers,
                         const char *http_version, struct problem *problem);
// Refuses unencrypted requests from other machines, except for /livez and /readyz. For nodes that
// have a certificate. Errors: TLS_REQUIRED.
enum error guard_transport(const struct client_address *client, const struct target *target,
                           struct problem *problem);
// Checks Host, Origin and Content-Encoding, and refuses repeated headers that must be single.
// Errors: BAD_REQUEST, BAD_HEADER, MISDIRECTED, CROSS_ORIGIN, UNSUPPORTED_ENCODING.
enum error guard_request(const struct guard_rules *rules, const struct headers *headers,
                         const struct target *target, bool mutation, struct problem *problem);

// Parses the header Curlew-Session. If it is absent, credential->id is 0. Errors: BAD_HEADER, whose
// detail does not quote the value.
enum error guard_credential(const struct headers *headers, struct credential *credential,
                            struct problem *problem);
