// SPDX-License-Identifier: Apache-2.0
// Checks that an idle leader's proposals would still arrive. Heartbeats do not show this, because
// they have their own connection. If the other connection is broken in both directions, forwarded
// commands do not arrive either, so the leader stays idle and never notices. A leader without
// undecided entries therefore sends an empty ACCEPT at intervals, and expects the same votes again.
#include "paxos/core.h"

enum { PROBE_HEARTBEATS = 5 }; // heartbeats between probes

// Whether `peer` must reply to a probe: it is a live voter that has caught up. watch_progress
// handles the others.
static bool must_reply(const struct paxos *paxos, const struct peer *peer)
{
    return peer->voter && peer->match == paxos->log.last &&
           paxos__replied_within(paxos, peer, ROUNDS_KEPT);
}

static size_t ask(struct paxos *paxos)
{
    size_t asked = 0;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        struct paxos_message *message =
            must_reply(paxos, peer) ? paxos__message(paxos, peer->node, MESSAGE_ACCEPT, paxos->own)
                                    : NULL;
        if (message == NULL)
            continue;
        message->slot = paxos->log.last;
        message->hash = paxos_log_hash(&paxos->log, paxos->log.last);
        message->decided = paxos->decided;
        asked++;
    }
    return asked;
}

// No quorum has caught up, so nothing can be decided. Tracks the voters' progress, because the
// missing entries may not be reaching them.
static void watch_progress(struct paxos *paxos)
{
    uint64_t progress = 0;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        progress += peer->voter ? peer->match + peer->decided : 0;
    }
    if (paxos->probe.progress_us == 0 || progress != paxos->probe.progress)
        paxos->probe.progress_us = paxos->step.now_us;
    paxos->probe.progress = progress;
}

void paxos__probe_tick(struct paxos *paxos)
{
    if (paxos->role != PAXOS_LEADER || paxos->log.last > paxos->decided) {
        paxos->probe.began_us = paxos->probe.progress_us = 0; // no probe is needed
        return;
    }
    if (paxos->step.now_us < paxos->probe.asked_us + PROBE_HEARTBEATS * paxos->config.heartbeat_us)
        return;
    paxos->probe.asked_us = paxos->step.now_us;
    if (1 + ask(paxos) < paxos->quorum) {
        paxos->probe.began_us = 0;
        watch_progress(paxos);
        return;
    }
    paxos->probe.progress_us = 0;
    if (paxos->quorum == 1) {
        paxos->probe.began_us = 0;
    } else if (paxos->probe.began_us == 0) {
        paxos->probe.began_us = paxos->step.now_us;
        paxos->probe.acks = 0;
    }
}

void paxos__probe_answered(struct paxos *paxos, const struct peer *peer)
{
    if (!peer->voter || paxos->probe.began_us == 0)
        return;
    paxos->probe.acks |= 1u << (peer - paxos->peers);
    if (1 + (size_t)__builtin_popcount(paxos->probe.acks) >= paxos->quorum)
        paxos->probe.began_us = 0;
}
