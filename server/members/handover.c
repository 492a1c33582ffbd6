// SPDX-License-Identifier: Apache-2.0
// A request counts only in the ballot in which it was reported.
#include "server/members/handover.h"

enum { PEER_SILENCE_NS = 1000000000 }; // a peer that is silent for longer is ignored

static bool was_heard(const struct core_loop_peer *peer, uint64_t now_ns)
{
    return peer->heard_ns != 0 && now_ns <= peer->heard_ns + PEER_SILENCE_NS;
}

static bool is_ready(const struct core_loop_peer *peer, uint64_t now_ns)
{
    return was_heard(peer, now_ns) && peer->report.reason[0] == '\0';
}

// A request from another ballot has been fulfilled or abandoned.
static uint16_t find_request(const struct report *own, const struct core_loop_peer *peers,
                             size_t count, uint64_t now_ns)
{
    uint16_t heir = own->heir;

    for (size_t i = 0; i < count && heir == 0; i++) {
        if (was_heard(&peers[i], now_ns) &&
            ballot_compare(peers[i].report.ballot, own->ballot) == 0)
            heir = peers[i].report.heir;
    }
    return heir;
}

uint16_t handover_find(const struct report *own, const struct core_loop_peer *peers, size_t count,
                       uint64_t now_ns)
{
    uint16_t heir = own->role == PAXOS_LEADER ? find_request(own, peers, count, now_ns) : 0;

    for (size_t i = 0; i < count && heir != 0; i++) {
        if (peers[i].node == heir)
            return is_ready(&peers[i], now_ns) ? heir : 0;
    }
    return 0;
}

uint16_t handover_nearest(const struct paxos_members *voters, const struct core_loop_peer *peers,
                          size_t count, uint64_t now_ns)
{
    const struct core_loop_peer *nearest = NULL;

    for (size_t i = 0; i < count; i++) {
        if (paxos_members_contain(voters, peers[i].node) && is_ready(&peers[i], now_ns) &&
            (nearest == NULL || peers[i].round_trip_us < nearest->round_trip_us))
            nearest = &peers[i];
    }
    return nearest != NULL ? nearest->node : 0;
}
