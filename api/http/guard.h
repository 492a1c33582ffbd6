// SPDX-License-Identifier: Apache-2.0
// Refuses requests that are ambiguous (RFC 9112 sections 6 and 11.2: framing on which a proxy and
// we could differ) or that a web page could make a browser send (RFC 6454, DNS rebinding).
#pragma once

#include <stdbool.h>

#include "edge/client_address.h"
#include "edge/credential.h"
#include "api/http/headers.h"
#include "api/problem.h"
#include "api/http/target.h"

struct guard_rules {
    bool any_host;  // a closed node: a page that is rebound to it has no credential for it
    bool needs_tls; // guard_transport applies
    const char *const *allowed_hosts;   // NULL-terminated
    const char *const *allowed_origins; // NULL-terminated
    size_t header_bytes;                // limit of the whole head
    size_t header_memory;               // limit of struct headers' memory: the reply needs the rest
};

// Whether the pages of this origin were named: they may write, and read what is answered (CORS).
bool guard_allows_origin(const struct guard_rules *rules, const char *origin);
// What must be right before the body can be read: the reply closes the connection, because nobody
// knows where the next request would begin. Errors: BAD_REQUEST, HEADERS_TOO_LARGE.
enum error guard_framing(const struct guard_rules *rules, const struct headers *headers,
                         const char *http_version, struct problem *problem);
// With a certificate a node answers who speaks in clear from another machine only whether it lives and is ready. Errors:
// TLS_REQUIRED.
enum error guard_transport(const struct client_address *client, const struct target *target,
                           struct problem *problem);
// Who may ask: Host, Origin, Content-Encoding, headers given twice. Errors: BAD_REQUEST,
// BAD_HEADER, MISDIRECTED, CROSS_ORIGIN, UNSUPPORTED_ENCODING.
enum error guard_request(const struct guard_rules *rules, const struct headers *headers,
                         const struct target *target, bool mutation, struct problem *problem);

// Takes the header Curlew-Session; without it the id is 0. Errors: BAD_HEADER; the detail does not repeat what was sent.
enum error guard_credential(const struct headers *headers, struct credential *credential,
                            struct problem *problem);
