// SPDX-License-Identifier: Apache-2.0
// The first part of a stop: the node goes on serving while the quorum needs it, and then while it
// sends its TLS clients away, one by one (edge/clients/gradual_stop.h). Its port stays open for
// clients that know no other node.
#include <inttypes.h>

#include "base/condition.h"
#include "base/log.h"
#include "base/numbers.h"
#include "server/members/links.h"
#include "server/node/node_parts.h"

enum {
    // The longest time between two clients. Each needs up to two handshakes, and a node with a
    // tenth of a core and a large RSA key does ten in a second.
    INTERVAL_MS = 250,
    LAST_MS = 1000, // for the last client to go; at most a tenth of --stop-within
    STEP_MS = 50,
    ANNOUNCE_MS = 200, // for some reports, because the other nodes may wait for this one's wish
    ANSWERS_MS = 2000, // for the other nodes to answer the wish to stop; a longer wait is logged
};

// Returns false if all other voters are down or stopping too. Readiness is no guide, because no
// node is ready during an election.
static bool does_another_stay(struct node *node)
{
    struct core_loop_status loop;

    core_loop_status(node->loop, &loop);
    for (size_t i = 0; i < loop.peer_count; i++) {
        const struct core_loop_peer *peer = &loop.peers[i];
        if (paxos_members_contain(&loop.paxos.members, peer->node) && peer->connection.connected &&
            !peer->report.draining)
            return true;
    }
    return false;
}

// Returns false if `hurry` is posted in that time.
static bool wait_a_step(sem_t *hurry)
{
    struct timespec until = condition_after(STEP_MS * NS_PER_MS);

    return sem_clockwait(hurry, CLOCK_MONOTONIC, &until) != 0;
}

static bool is_needed(struct node *node, uint64_t announced_ns)
{
    struct core_loop_status loop;

    core_loop_status(node->loop, &loop);
    const struct links links = {node->identity.node, loop.peers, loop.peer_count,
                                clock_monotonic_ns()};
    return links_need_self(&links, &loop.paxos.members, announced_ns / 1000);
}

// Returns false if `hurry` is posted.
static bool keep_quorum(struct node *node, sem_t *hurry)
{
    uint64_t limit_ms = node->options->keep_quorum_ms, passed_ms = 0;
    bool logged = false;

    atomic_store(&node->wants_to_stop, true);
    uint64_t announced_ns = clock_monotonic_ns();
    while (passed_ms < limit_ms && (passed_ms < ANNOUNCE_MS || is_needed(node, announced_ns))) {
        if (passed_ms >= ANSWERS_MS && !logged) {
            log_write(LOG_WARNING, "this node stays until the others have a majority without it",
                      "action=\"start the nodes that are down; a second signal stops this one\"");
            logged = true;
        }
        if (!wait_a_step(hurry))
            return false;
        passed_ms = (clock_monotonic_ns() - announced_ns) / NS_PER_MS;
    }
    atomic_store(&node->draining, true); // from now on, no other node relies on this one
    return true;
}

static void send_clients_away(struct node *node, sem_t *hurry)
{
    struct gradual_stop *stop = node->frontend->gradual_stop;
    uint64_t within_ms = node->options->stop_within_ms, began_ns = clock_monotonic_ns();

    gradual_stop_begin(stop);
    uint64_t count = gradual_stop_count(stop);
    uint64_t span_ms = smaller(count * INTERVAL_MS, within_ms - smaller(within_ms / 10, LAST_MS));
    if (span_ms == 0 || !does_another_stay(node))
        return;
    log_write(LOG_INFO, "sending TLS clients to other nodes, one by one",
              "clients=%" PRIu64 " seconds=%" PRIu64
              " action=\"a second signal stops the node immediately\"",
              count, (span_ms + 999) / 1000);
    atomic_store(&node->draining, true);
    atomic_store(&node->hands_over, true);
    uint64_t end_ms = smaller(span_ms + LAST_MS, within_ms), passed_ms = 0, sent = 0;
    while (passed_ms < end_ms && gradual_stop_count(stop) > 0 && wait_a_step(hurry) &&
           does_another_stay(node)) {
        passed_ms = (clock_monotonic_ns() - began_ns) / NS_PER_MS;
        for (; sent < count * passed_ms / span_ms; sent++)
            gradual_stop_dismiss_next(stop);
    }
    atomic_store(&node->hands_over, false);
}

void node_prepare_stop(struct node *node, sem_t *hurry)
{
    if (node->options->keep_quorum_ms == 0 || keep_quorum(node, hurry))
        send_clients_away(node, hurry);
}
