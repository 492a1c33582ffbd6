// SPDX-License-Identifier: Apache-2.0
// The settings of the HTTP API.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "edge/access/access_mode.h"

// Limits of the HTTP API. Those that all protocols share are in edge/frontend.h. Each limit is an
// option of the daemon; server/config/options.c has the names, defaults and bounds.
struct api_limits {
    uint32_t workers;                // HTTP threads, >= 2
    uint32_t stream_workers;         // HTTP threads for streams and long polls, >= 1
    uint32_t url_bytes;              // a longer URL gets 414
    uint32_t header_bytes;           // larger request headers get 431
    uint32_t body_bytes;             // a larger body gets 413; a multi may be larger
    uint32_t json_depth;             // deeper nesting gets 400
    uint32_t multi_ops;              // more operations in a transaction get 400
    uint32_t transaction_nodes;      // znodes changed per transaction (node_work); more get 422
    uint64_t container_retention_ms; // how long a container outlives its last child
    uint32_t list_items;             // largest page; a greater ?limit= is 400
    uint32_t page_bytes;             // a page ends after the item that exceeds this size
    uint64_t request_timeout_ms;     // for receiving a request; body bytes extend it; then 408
    uint64_t idle_timeout_ms;        // closes a connection that sends no request for this long
    uint64_t wait_default_ms;        // timeout of a request without Prefer: wait
    uint64_t wait_max_ms;            // upper limit for Prefer: wait
    uint64_t key_retention_ms;       // how long Idempotency-Key outcomes are stored
    uint32_t key_capacity;           // how many such outcomes are stored
    uint64_t slow_request_ms;        // slower requests are logged; 0: none are
};

// What /console/ serves to browsers.
enum console_mode {
    CONSOLE_ON,
    CONSOLE_OFF,
    CONSOLE_READ_ONLY, // shows everything but offers no changes; does not restrict the API
};

struct api_options {
    const struct access_mode *access_mode; // borrowed
    // NULL-terminated: the names that an open node accepts in Host, besides IP literals and
    // localhost. A closed node accepts any name.
    const char *const *allowed_hosts;
    // NULL-terminated: the origins whose pages may write. Empty by default.
    const char *const *allowed_origins;
    // The same, for pages that get no rights from a cookie or a client certificate.
    const char *const *token_origins;
    bool needs_tls; // other machines must use TLS, except for /livez and /readyz
    bool http2;     // clients may use HTTP/2
    enum console_mode console;
    struct api_limits limits;
};
