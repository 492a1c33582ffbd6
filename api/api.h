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

struct protocol; // edge/protocol.h

// Another protocol on the same port.
struct api_neighbour {
    const struct protocol *protocol; // copied; see edge/shared_port.h
    // Answers what is under way there and closes its connections; the door is closed then.
    void (*close)(void *context);
};

struct api_options {
    const char *listen;               // listen_address.h; port 0 takes a free one
    const struct entry_policy *entry; // borrowed
    const char *const *
        allowed_hosts; // NULL-terminated: names that an open node accepts in Host, beside IP literals,
                       // localhost and that in `listen`; a closed one accepts any
    const char *const *allowed_origins; // NULL-terminated: origins whose pages may write; none in
                                        // the default configuration
    const char *tls_certificate; // PEM files, for TLS on the same port; NULL: none. Borrowed, as
    const char *tls_key;         // they are read again when they change
    const char *tls_authority;   // whose certificates clients may show; NULL: none
    const char *peer_authority;  // what it must not descend from; NULL: nothing
    enum console_mode console;
    struct api_limits limits;
    const struct api_neighbour *neighbour; // NULL: none. Copied
};

struct api;

// Starts listening and answers what concerns the node itself (/livez, /readyz, /v1/cluster, ...). What
// needs the state is answered 503 `starting` until api_open. Backend and lobby must outlive the api. Errors: IO
// or USAGE with a sentence that names the address or the file.
enum error api_start(const struct api_options *options, const struct backend *backend,
                     struct lobby *lobby, struct api **api, struct failure *failure);
// Serves everything from now on; what came before is woken by the hub, which is to be opened next. `live` is what reads
// look at and must outlive the api; the status must tell the cluster. Once.
void api_open(struct api *api, struct live *live);
// The port that was bound.
uint16_t api_port(const struct api *api);
// Stops accepting, answers what is under way (parked requests must have been completed or be
// completed by the backend meanwhile), closes the connections and frees everything. The lobby must be draining. NULL
// allowed.
void api_stop(struct api *api);
