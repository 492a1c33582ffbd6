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

// If TLS is configured, any connection may use it.
static uint64_t descriptors_of_a_client(const struct options *options)
{
    return options_serve_tls(options) ? DOOR_TLS_DESCRIPTORS : 1;
}

// Each HTTP worker has one daemon. More start with the connections, in both kinds of workers.
static uint64_t descriptors_of_daemons(uint64_t connections)
{
    return 2 * FILES_PER_LIBRARY * (connections / API_DAEMON_CONNECTIONS);
}

// Lowers --max-connections to what the descriptor limit allows. Excess connections then get an
// error reply instead of being left waiting.
static enum error fit_connections(struct options *options, struct failure *failure)
{
    uint64_t own = own_descriptors(options);
    uint64_t each = descriptors_of_a_client(options);
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return ERROR_OK;
    limit.rlim_cur = limit.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0)
        getrlimit(RLIMIT_NOFILE, &limit);
    uint64_t needed =
        own + options->max_connections * each + descriptors_of_daemons(options->max_connections);
    if (limit.rlim_cur >= needed)
        return ERROR_OK;
    uint64_t left = limit.rlim_cur > own ? limit.rlim_cur - own : 0;
    uint64_t possible = (left - descriptors_of_daemons(left / each)) / each;
    if (possible < CLIENTS_MIN)
        return failure_set(failure, ERROR_USAGE,
                           "this process may have %" PRIu64
                           " file descriptors; a node needs %" PRIu64
                           " for itself and %d for clients (ulimit -n, or LimitNOFILE of systemd)",
                           (uint64_t)limit.rlim_cur, own, CLIENTS_MIN * (int)each);
    log_write(LOG_WARNING, "fewer connections than --max-connections: too few file descriptors",
              "connections=%" PRIu64 " descriptors=%" PRIu64 " needed=%" PRIu64, possible,
              (uint64_t)limit.rlim_cur, needed);
    options->max_connections = possible;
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
