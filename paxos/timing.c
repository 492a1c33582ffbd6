// SPDX-License-Identifier: Apache-2.0
// Measures how long each peer takes to answer heartbeats, and derives from that how much longer
// than a near one it may take for anything. No other file of the core estimates a delay of the
// network. These numbers affect only progress: a campaign or a resend is safe at any time.
//
// The distance is the shortest round trip. Replies are later than that if a packet is lost, a link
// is full, or one of the two nodes is throttled. The spread is how late they are at worst, and sets
// the waits. The lag is how late they were on average in the last second, and compares the nodes.
#include "base/numbers.h"
#include "paxos/core.h"

enum {
    NEAR_US = 10000,      // a shorter extra wait counts as none
    DISTANCE_RISING = 32, // each round moves the distance up by this part of the difference
    FADING = 128,         // each round takes this part from the spread and the allowed lag
    SPREAD_STEP = 8,      // in one round, the spread at most doubles, plus this part of a heartbeat
    LAG_ROUNDS = 8,       // the lag is about the average of so many rounds
    SPREADS = 4,          // a reply may be late by so many spreads,
    LATE_HEARTBEATS_MAX = 10,   // but a silent leader is replaced after about 13 heartbeats
    SILENT_HEARTBEATS_MAX = 3,  // see update_lag
    FIRST_FLIGHT_BYTES = 14000, // what TCP sends in the first round trip after a pause
};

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
// reply that is far later than any before ends an outage, and must not delay the next failover. But
// if the next one is as late, the trouble lasts.
static void update(const struct paxos *paxos, struct trip *trip)
{
    uint64_t heartbeat_us = paxos->config.heartbeat_us;
    uint64_t most_us = 2 * trip->spread_us + heartbeat_us / SPREAD_STEP;
    uint64_t outage_us = 2 * (trip->distance_us + trip->spread_us) + heartbeat_us * 3 / 2;

    trip->spread_us -= trip->spread_us / FADING;
    if (trip->slowest_us == 0)
        return;
    uint64_t late_us = trip->slowest_us - trip->distance_us;
    if (late_us < outage_us || trip->was_very_late)
        trip->spread_us = larger(trip->spread_us, smaller(late_us, most_us));
    trip->was_very_late = late_us >= outage_us;
    trip->distance_us += (trip->newest_us - trip->distance_us) / DISTANCE_RISING;
    trip->slowest_us = 0;
}

// Counts the reply that is still awaited, because a lossy connection stalls for seconds. Meanwhile
// the other connections deliver. A leader that is silent on all of them may only be throttled, as
// its successor would be, so that counts for little.
static void update_lag(const struct paxos *paxos, struct peer *peer)
{
    const struct election *election = &paxos->election;
    struct trip *trip = &peer->trip;
    uint64_t heartbeat_us = paxos->config.heartbeat_us, awaited = peer->replied_round + 1;
    bool is_silent = peer->node == election->leader_ballot.node &&
                     election->heard_leader_us + heartbeat_us <= paxos->step.now_us;
    uint64_t late_us = (is_silent ? SILENT_HEARTBEATS_MAX : LATE_HEARTBEATS_MAX) * heartbeat_us;

    if (awaited > election->round || trip->distance_us == 0)
        late_us = 0;
    else if (is_noted(paxos, awaited) && age_us(paxos, awaited) < trip->distance_us + late_us)
        late_us = larger(age_us(paxos, awaited), trip->distance_us) - trip->distance_us;
    trip->lag_us = (trip->lag_us * (LAG_ROUNDS - 1) + late_us) / LAG_ROUNDS;
}

// A leader may be late because of its load, which moves on with the leadership. So its successor
// begins with its spread, and may lag twice as much until it has been prompt for a while. The
// successor's lag as a follower does not count: it may have been down.
static void inherit(struct paxos *paxos)
{
    struct election *election = &paxos->election;
    const struct peer *previous = paxos__peer(paxos, election->timed_leader);
    struct peer *leader = paxos__peer(paxos, election->leader_ballot.node);

    election->timed_leader = election->leader_ballot.node;
    if (leader != previous && leader != NULL)
        leader->trip.lag_us = 0;
    if (leader != previous && leader != NULL && previous != NULL) {
        leader->trip.spread_us = larger(leader->trip.spread_us, previous->trip.spread_us);
        election->lag_allowed_us = larger(election->lag_allowed_us, 2 * previous->trip.lag_us);
    }
    if (leader == NULL || leader->trip.lag_us < election->lag_allowed_us / 4)
        election->lag_allowed_us -= election->lag_allowed_us / FADING;
}

void paxos__update_trips(struct paxos *paxos)
{
    struct election *election = &paxos->election;

    inherit(paxos);
    election->measured++;
    election->wait_us = 0;
    for (size_t i = 0; i < paxos->peer_count; i++) {
        struct peer *peer = &paxos->peers[i];
        update(paxos, &peer->trip);
        update_lag(paxos, peer);
        if (peer->voter)
            election->wait_us = larger(election->wait_us, paxos__wait_us(paxos, peer));
    }
    uint64_t trip_us = paxos__quorum_trip_us(paxos, TRIP_USUAL);
    if (trip_us != 0)
        election->distance_us = trip_us - paxos__quorum_trip_us(paxos, TRIP_LAG);
}

// ---- Waits --------------------------------------------------------------------------------------

uint64_t paxos__wait_us(const struct paxos *paxos, const struct peer *peer)
{
    uint64_t most_us = LATE_HEARTBEATS_MAX * paxos->config.heartbeat_us;
    uint64_t wait_us = peer->trip.distance_us + peer->trip.distance_us / 4 +
                       smaller(SPREADS * peer->trip.spread_us, most_us);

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

uint64_t paxos__quorum_trip_us(const struct paxos *paxos, enum trip_part part)
{
    uint64_t trips_us[1 + PEERS_MAX] = {0};
    size_t count = 1;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        const uint64_t parts_us[] = {[TRIP_USUAL] = peer->trip.distance_us + peer->trip.lag_us,
                                     [TRIP_LAG] = peer->trip.lag_us,
                                     [TRIP_SPREAD] = peer->trip.spread_us};
        if (peer->voter && paxos__replied_within(paxos, peer, ROUNDS_KEPT))
            insert_ascending(trips_us, count++, parts_us[part]);
    }
    return count < paxos->quorum ? 0 : trips_us[paxos->quorum - 1];
}
