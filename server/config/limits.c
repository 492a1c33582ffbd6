// SPDX-License-Identifier: Apache-2.0
// A node must exit if it has no descriptor for its next journal segment, so its own descriptors are
// reserved before those for clients.
#include "server/config/limits.h"

#include <inttypes.h>
#include <malloc.h>
#include <sys/resource.h>

#include "api/http/api.h"
#include "base/log.h"
#include "edge/door/door.h"
#include "paxos/net/peers.h"
#include "server/host/memory_limit.h"

enum {
    OWN_FILES = 34,        // data directory, database, thread wake-ups, and a margin
    FILES_PER_WORKER = 2,  // its epoll and its inbox
    FILES_PER_LIBRARY = 2, // the same for each daemon of libmicrohttpd
    FILES_PER_PEER = 6,    // three connections each way
    CLIENTS_MIN = 16,      // the node does not start with fewer
    PAIRS_KEPT = 64,       // socket pairs that streams with TLS leave to other requests
    LARGE_BLOCK_BYTES = 128 << 10,
    ARENAS = 2,
};

static const uint64_t small_memory = 512ull << 20;

// Returns the number of descriptors that a node needs besides those for clients.
static uint64_t own_descriptors(const struct options *options)
{
    uint64_t workers = 2 * options->http_workers + options->stream_workers; // HTTP and ZooKeeper
    uint64_t handshakers = options_serve_tls(options) ? options->http_workers : 0;
    uint64_t own = OWN_FILES + DOOR_REFUSALS_MAX + FILES_PER_WORKER * (workers + handshakers) +
                   FILES_PER_LIBRARY * (options->http_workers + options->stream_workers);

    if (options->tls_listen[0] != '\0')
        own += LISTENER_SOCKETS_MAX;
    if (options->peers[0] == '\0' && options->peer_address[0] == '\0')
        return own;
    // More nodes may join later. Unknown peers count twice, because as many again may still be
    // closing.
    return own + FILES_PER_PEER * (PAXOS_NODES_MAX - 1) + 2 * PENDING_INBOUND_MAX;
}

// Each HTTP worker has one daemon. More start with the connections, in both kinds of workers.
static uint64_t descriptors_of_daemons(uint64_t connections)
{
    return 2 * FILES_PER_LIBRARY * (connections / API_DAEMON_CONNECTIONS);
}

// Returns how many connections fit into the descriptors for clients. With TLS, the HTTP library
// needs a socket pair for each of its connections, so some descriptors are kept for these.
static uint64_t connections_for(uint64_t descriptors, bool tls)
{
    uint64_t pairs = descriptors / 3 < PAIRS_KEPT ? descriptors / 3 : PAIRS_KEPT;

    return tls ? descriptors - 2 * pairs : descriptors;
}

static uint64_t raise_descriptor_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return UINT64_MAX;
    limit.rlim_cur = limit.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0)
        getrlimit(RLIMIT_NOFILE, &limit);
    return limit.rlim_cur;
}

// Lowers --max-connections to what the descriptor limit allows. Excess connections then get an
// error reply instead of being left waiting.
static enum error fit_connections(struct options *options, struct failure *failure)
{
    const bool tls = options_serve_tls(options);
    const uint64_t own = own_descriptors(options), limit = raise_descriptor_limit();
    const uint64_t wanted = options->max_connections, left = limit > own ? limit - own : 0;
    const uint64_t clients = left - descriptors_of_daemons(left < wanted ? left : wanted);
    const uint64_t possible = connections_for(clients, tls), each = tls ? 3 : 1;

    if (clients < each * (wanted < CLIENTS_MIN ? wanted : CLIENTS_MIN))
        return failure_set(failure, ERROR_USAGE,
                           "this process may have %" PRIu64
                           " file descriptors; a node needs %" PRIu64
                           " for itself and %d for clients (ulimit -n, or LimitNOFILE of systemd)",
                           limit, own, CLIENTS_MIN * (int)each);
    if (possible < wanted) {
        log_write(LOG_WARNING, "fewer connections than --max-connections: too few file descriptors",
                  "connections=%" PRIu64 " descriptors=%" PRIu64 " needed=%" PRIu64, possible,
                  limit, own + wanted + descriptors_of_daemons(wanted) + (each - 1) * PAIRS_KEPT);
        options->max_connections = possible;
    }
    if (clients / each < options->max_connections)
        log_write(LOG_INFO,
                  "file descriptors limit the HTTP/1.1 clients with TLS that have no stream",
                  "connections=%" PRIu64 " descriptors=%" PRIu64, clients / each, limit);
    options->client_descriptors = tls ? clients : 0;
    return ERROR_OK;
}

// glibc keeps large freed blocks, separately for each thread, which can take half the memory of a
// small container. Returning them to the system immediately costs a third more CPU time per large
// write.
static void give_memory_back(void)
{
    mallopt(M_MMAP_THRESHOLD, LARGE_BLOCK_BYTES);
    mallopt(M_ARENA_MAX, ARENAS);
}

static enum error fit_memory(struct options *options, struct failure *failure)
{
    struct rlimit space = {.rlim_cur = RLIM_INFINITY};

    getrlimit(RLIMIT_AS, &space);
    if (space.rlim_cur != RLIM_INFINITY &&
        options->map_bytes >= space.rlim_cur - space.rlim_cur / 8)
        return failure_set(failure, ERROR_USAGE,
                           "the address space of this process is limited to %" PRIu64
                           " bytes (ulimit -v), and --map-size takes %" PRIu64
                           " of it; set --map-size to at most a third of the limit",
                           (uint64_t)space.rlim_cur, options->map_bytes);
    uint64_t limit = memory_limit("", space.rlim_cur);
    if (options->max_bodies_bytes == 0)
        options->max_bodies_bytes = memory_for_bodies(limit);
    if (options->max_connections == 0)
        options->max_connections = memory_for_connections(limit, options_serve_tls(options));
    if (limit < small_memory)
        give_memory_back();
    log_write(LOG_INFO, "memory limit in bytes, and the limits that follow from it",
              "limit=%" PRIu64 " max_bodies_bytes=%" PRIu64 " max_connections=%" PRIu64, limit,
              options->max_bodies_bytes, options->max_connections);
    return ERROR_OK;
}

enum error limits_fit(struct options *options, struct failure *failure)
{
    enum error error = fit_memory(options, failure);

    return error == ERROR_OK ? fit_connections(options, failure) : error;
}
