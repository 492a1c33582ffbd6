// SPDX-License-Identifier: Apache-2.0
// The REST interface of a node. It knows HTTP, JSON and the contract in openapi/;
// it reads the live state itself and hands every mutation, encoded, to the backend port that the
// server plugs in. Nothing here waits: a request whose answer is not there yet is parked.
#pragma once

#include <stdint.h>

#include "base/failure.h"
#include "edge/backend.h"
#include "edge/entry.h"
#include "edge/lobby.h"
#include "edge/protocol.h"
#include "storage/state/live.h"

// What all protocols share has limits of its own (edge/lobby.h). Every limit is an option of the daemon (server/options.c has names, defaults and bounds).
struct api_limits {
    uint32_t workers;                // HTTP threads, >= 2
    uint32_t stream_workers;         // HTTP threads for streams and long polls, >= 1
    uint32_t url_bytes;              // above: 414
    uint32_t header_bytes;           // of the whole head; above: 431
    uint32_t body_bytes;             // above: 413
    uint32_t json_depth;             // above: 400
    uint32_t multi_ops;              // above: 400
    uint32_t transaction_nodes;      // that one transaction changes (node_work); above: 422
    uint64_t container_retention_ms; // of a container without children
    uint32_t list_items;             // largest page; a greater ?limit= is 400
    uint32_t page_bytes;             // a page is cut behind the item that passes this
    uint64_t request_timeout_ms; // from the first byte of a request to its last; then 408 or close
    uint64_t idle_timeout_ms;    // a connection without a request is closed
    uint64_t wait_default_ms;    // without Prefer: wait
    uint64_t wait_max_ms;        // bound of Prefer: wait
    uint64_t key_retention_ms;   // Idempotency-Key outcomes
    uint32_t key_capacity;       // ... and how many
    uint64_t slow_request_ms;    // one that takes longer is logged; 0: never
};

// What people who come with a browser get at /console/.
enum console_mode {
    CONSOLE_ON,
    CONSOLE_OFF,
    CONSOLE_READ_ONLY, // shows everything and offers no change; what the API allows stays the same
};

struct api_options {
    const struct entry_policy *entry; // borrowed
    // NULL-terminated: names that an open node accepts in Host, beside IP literals and localhost. A
    // closed node accepts any.
    const char *const *allowed_hosts;
    const char *const *allowed_origins; // NULL-terminated: origins whose pages may write; none in
                                        // the default configuration
    bool needs_tls;                     // for requests from other machines
    enum console_mode console;
    struct api_limits limits;
};

struct api;

// Starts the workers. They answer requests about the node itself (/livez, /readyz, /v1/cluster, ...).
// Requests that need the state get 503 `starting` until api_open. Backend and lobby must outlive the
// api. Errors: IO.
enum error api_start(const struct api_options *options, const struct backend *backend,
                     struct lobby *lobby, struct api **api, struct failure *failure);
// Serves everything from now on; what came before is woken by the hub, which is to be opened next. `live` is what reads
// look at and must outlive the api; the status must tell the cluster. Once.
void api_open(struct api *api, struct live *live);
// HTTP, for the door. It takes any connection, so it must be the door's last protocol.
struct protocol api_protocol(struct api *api);
// Answers the requests in flight, closes the connections and frees everything. The backend must
// complete parked requests meanwhile. Requires that the lobby is draining and the door is closed.
// NULL is allowed.
void api_stop(struct api *api);
