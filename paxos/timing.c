// SPDX-License-Identifier: Apache-2.0
// Measures how long each peer takes to answer heartbeats, and derives from that how much longer
// than a near one it may take for anything. No other file of the core estimates a delay of the
// network. These numbers affect only progress: a campaign or a resend is safe at any time.
//
// A round trip has two parts. The distance is its shortest duration. The spread is what comes on
// top at times, because a packet is lost, a link is full, or one of the two nodes is throttled.
#include "paxos/core.h"

enum {
    NEAR_US = 10000,      // a shorter extra wait counts as none
    DISTANCE_RISING = 32, // each round moves the distance up by this part of the difference
    SPREAD_FADING = 128,  // each round takes this part from the spread
    SPREAD_STEP = 8,      // in one round, the spread at most doubles, plus this part of a heartbeat
    SPREADS = 4,          // a reply may be late by so many spreads,
    LATE_HEARTBEATS_MAX = 10,   // but a silent leader is replaced after about 13 heartbeats
    FIRST_FLIGHT_BYTES = 14000, // what TCP sends in the first round trip after a pause
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static bool is_noted(const struct paxos *paxos, uint64_t round)
{
    return round + ROUNDS_NOTED > paxos->election.round;
}

static uint64_t age_us(const struct paxos *paxos, uint64_t round)
{
    return paxos->step.now_us - paxos->election.rounds[round % ROUNDS_NOTED].began_us;
}

// ---- Measuring ----------------------------------------------------------------------------------

// The delay counts from the first heartbeat that was not answered, because that one may be lost.
void paxos__note_reply(const struct paxos *paxos, struct peer *peer, uint64_t round)
{
    struct trip *trip = &peer->trip;
    uint64_t first = is_noted(paxos, peer->replied_round + 1) ? peer->replied_round + 1 : round;

    if (!is_noted(paxos, round))
        return;
    uint64_t took_us = age_us(paxos, round) + 1;
    if (trip->distance_us == 0 || took_us < trip->distance_us)
        trip->distance_us = took_us;
    trip->newest_us = took_us;
    trip->slowest_us = larger(trip->slowest_us, age_us(paxos, first) + 1);
}

// Throttling and lost packets make replies late by all amounts, so the spread can grow in steps. A
// reply that is far later than any before ends an outage, and must not delay the next failover.
static void update(const struct paxos *paxos, struct trip *trip)
{
    uint64_t heartbeat_us = paxos->config.heartbeat_us;
    uint64_t most_us = 2 * trip->spread_us + heartbeat_us / SPREAD_STEP;
    uint64_t outage_us = 2 * (trip->distance_us + trip->spread_us) + heartbeat_us * 3 / 2;

    trip->spread_us -= trip->spread_us / SPREAD_FADING;
    if (trip->slowest_us == 0)
        return;
    uint64_t late_us = trip->slowest_us - trip->distance_us;
    if (late_us < outage_us)
        trip->spread_us = larger(trip->spread_us, smaller(late_us, most_us));
    trip->distance_us += (trip->newest_us - trip->distance_us) / DISTANCE_RISING;
    trip->slowest_us = 0;
}

// A leader is late because of its load, which moves on with the leadership. So a new leader begins
// with the spread of the previous one.
static uint64_t spread_us(const struct paxos *paxos, const struct peer *peer)
{
    bool leads = peer->node == paxos->election.leader_ballot.node;

    return larger(peer->trip.spread_us, leads ? paxos->election.leader_spread_us : 0);
}

void paxos__update_trips(struct paxos *paxos)
{
    struct election *election = &paxos->election;

    election->measured++;
    election->leader_spread_us -= election->leader_spread_us / SPREAD_FADING;
    election->wait_us = 0;
    for (size_t i = 0; i < paxos->peer_count; i++) {
        struct peer *peer = &paxos->peers[i];
        update(paxos, &peer->trip);
        if (peer->node == election->leader_ballot.node)
            election->leader_spread_us = spread_us(paxos, peer);
        if (peer->voter)
            election->wait_us = larger(election->wait_us, paxos__wait_us(paxos, peer));
    }
}

// ---- Waits --------------------------------------------------------------------------------------

// A node of an older release gets no time for its spread. If it led over bad links, it would not
// yield (health.c), so the others must replace it.
uint64_t paxos__wait_us(const struct paxos *paxos, const struct peer *peer)
{
    uint64_t wait_us = peer->trip.distance_us + peer->trip.distance_us / 4;

    if (peer->trip.reported_us != 0)
        wait_us += smaller(SPREADS * spread_us(paxos, peer),
                           LATE_HEARTBEATS_MAX * paxos->config.heartbeat_us);
    return wait_us < NEAR_US ? 0 : wait_us;
}

// TCP doubles what it sends with each round trip.
uint64_t paxos__delivery_us(const struct paxos *paxos, const struct peer *peer, size_t bytes)
{
    uint64_t delivery_us = paxos__wait_us(paxos, peer) + bytes / PAXOS_BYTES_PER_US;

    for (size_t flight = FIRST_FLIGHT_BYTES; flight < bytes; flight *= 2)
        delivery_us += peer->trip.distance_us;
    return delivery_us;
}

bool paxos__replied_within(const struct paxos *paxos, const struct peer *peer, uint64_t rounds)
{
    uint64_t awaited = peer->replied_round + rounds;

    return awaited > paxos->election.round ||
           (is_noted(paxos, awaited) && age_us(paxos, awaited) < paxos__wait_us(paxos, peer));
}

uint64_t paxos__quorum_trip_us(const struct paxos *paxos, bool with_distance)
{
    uint64_t trips_us[1 + PEERS_MAX] = {0};
    size_t count = 1;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (peer->voter && paxos__replied_within(paxos, peer, ROUNDS_KEPT))
            insert_ascending(trips_us, count++,
                             (with_distance ? peer->trip.distance_us : 0) +
                                 peer->trip.spread_us / 2);
    }
    return count < paxos->quorum ? 0 : trips_us[paxos->quorum - 1];
}
