// SPDX-License-Identifier: Apache-2.0
// Decides whether this node is fit to lead or campaign. Heartbeats need no disk, no state and no
// large packet, so they prove nothing about these.
//
// Health is relative. If all nodes are slow, an election does not help. A slow node yields only to
// a clearly faster node that could lead. That also holds for links. A far leader yields. One that
// loses packets could not say so in time, so its followers judge it.
#include "base/numbers.h"
#include "paxos/core.h"

#define USUAL_MAX_US 3600000000u // cap on the flush time that a peer reports

enum {
    TIMEOUT_HEARTBEATS = 10,   // base timeout for any wait, on top of its usual duration
    SLOWER_FACTOR = 4,         // the factor of slowness that justifies an election
    GAVE_UP_HEARTBEATS = 100,  // how long other nodes go first after an abandoned campaign
    YIELDED_HEARTBEATS = 6000, // how long a node that has yielded reports its round trip of then
    MEASURED_ROUNDS = 50,      // before that, a node's links have had too little load to compare
    ROUND_TRIPS = 2,           // that a candidate needs: for the promises, and for missing entries
    FLUSHES = 2,               // flushes that a vote may take: one may already be running
    PROGRESS_HEARTBEATS =
        100, // time allowed without progress: a checkpoint counts only when complete
};

static uint64_t timeout_us(const struct paxos *paxos)
{
    return TIMEOUT_HEARTBEATS * paxos->config.heartbeat_us;
}

static bool heard_lately(const struct paxos *paxos, const struct peer *peer)
{
    return paxos__replied_within(paxos, peer, ROUNDS_KEPT);
}

// ---- Health reports -----------------------------------------------------------------------------

void paxos__on_health(struct paxos *paxos, const struct paxos_message *message)
{
    struct paxos_health *health = &paxos__peer(paxos, message->from)->health;

    *health = message->health;
    if (health->flush.usual_us > USUAL_MAX_US)
        health->flush.usual_us = USUAL_MAX_US;
}

void paxos__on_trip(struct paxos *paxos, const struct paxos_message *message)
{
    paxos__peer(paxos, message->from)->trip.reported_us = message->trip_us;
}

uint64_t paxos_flush_us(const struct paxos *paxos, uint16_t node)
{
    for (size_t i = 0; i < paxos->peer_count; i++) {
        if (paxos->peers[i].node == node)
            return paxos->peers[i].health.flush.usual_us;
    }
    return 0;
}

bool paxos__gave_up_lately(const struct paxos *paxos)
{
    return paxos->election.gave_up_us != 0 &&
           paxos->step.now_us <
               paxos->election.gave_up_us + GAVE_UP_HEARTBEATS * paxos->config.heartbeat_us;
}

// The load that slowed a leader's replies may move on with the leadership. So a node that has
// yielded does not seem better for it, and leadership does not swing back.
static uint64_t trip_to_report_us(const struct paxos *paxos)
{
    const struct election *election = &paxos->election;
    bool yielded =
        paxos->step.now_us < election->yielded_us + YIELDED_HEARTBEATS * paxos->config.heartbeat_us;

    return 1 + larger(paxos__quorum_trip_us(paxos, TRIP_USUAL),
                      yielded ? election->yielded_trip_us : 0);
}

// A node that could not lead says so, so that no leader yields to it.
void paxos__send_health(struct paxos *paxos, bool could_lead)
{
    struct paxos_health health = paxos->health;
    uint64_t trip_us =
        paxos->election.measured < MEASURED_ROUNDS ? UINT64_MAX : trip_to_report_us(paxos);

    if (!could_lead || paxos__gave_up_lately(paxos))
        health.flush.waiting_us = UINT64_MAX;
    for (size_t i = 0; i < paxos->peer_count; i++) {
        struct paxos_message *message =
            paxos__message(paxos, paxos->peers[i].node, MESSAGE_HEALTH, (struct ballot){0});
        if (message != NULL)
            message->health = health;
        message = paxos__message(paxos, paxos->peers[i].node, MESSAGE_TRIP, (struct ballot){0});
        if (message != NULL)
            message->trip_us = trip_us;
    }
}

// ---- Overdue replies ----------------------------------------------------------------------------

// Returns the time within which a quorum usually completes a flush. Only completed flushes count: a
// hanging disk must not extend the timeout of anything that waits for it.
static uint64_t quorum_usual_us(const struct paxos *paxos)
{
    uint64_t usual_us[1 + PEERS_MAX] = {paxos->health.flush.usual_us};
    size_t count = 1;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (peer->voter && heard_lately(paxos, peer))
            insert_ascending(usual_us, count++, peer->health.flush.usual_us);
    }
    return count < paxos->quorum ? 0 : usual_us[paxos->quorum - 1];
}

// Returns the longest time that a voter is allowed for receiving what it was sent.
static uint64_t sending_us(const struct paxos *paxos)
{
    uint64_t longest_us = 0;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (peer->voter && peer->promised)
            longest_us = larger(longest_us, peer->timeout_us);
    }
    return longest_us;
}

// Returns since when the reply of a quorum is awaited, or UINT64_MAX if none is.
static uint64_t awaited_since_us(const struct paxos *paxos)
{
    uint64_t since_us = UINT64_MAX;

    if (paxos->role == PAXOS_CANDIDATE)
        return paxos->candidacy.awaited_us;
    if (paxos->role == PAXOS_LEADER && paxos->log.last > paxos->decided)
        since_us = paxos->leadership.decided_us;
    if (paxos->role == PAXOS_LEADER && paxos->reads.checking && paxos->reads.began_us < since_us)
        since_us = paxos->reads.began_us;
    if (paxos->role == PAXOS_LEADER && paxos->probe.began_us != 0 &&
        paxos->probe.began_us < since_us)
        since_us = paxos->probe.began_us;
    if (paxos->role == PAXOS_LEADER && paxos->probe.progress_us != 0) {
        uint64_t due_us =
            paxos->probe.progress_us + PROGRESS_HEARTBEATS * paxos->config.heartbeat_us;
        since_us = due_us < since_us ? due_us : since_us;
    }
    return since_us;
}

bool paxos__is_stuck(const struct paxos *paxos)
{
    uint64_t since_us = awaited_since_us(paxos);
    uint64_t limit_us = timeout_us(paxos) + FLUSHES * quorum_usual_us(paxos) + sending_us(paxos) +
                        ROUND_TRIPS * paxos->election.wait_us;

    return since_us < paxos->step.now_us && paxos->step.now_us - since_us > limit_us;
}

// ---- Comparison with other nodes ----------------------------------------------------------------

static uint64_t length_us(const struct paxos_delay *delay)
{
    return larger(delay->usual_us, delay->waiting_us);
}

bool paxos__is_hanging(const struct paxos *paxos)
{
    return larger(paxos->health.flush.waiting_us, paxos->health.execute.waiting_us) >
           timeout_us(paxos);
}

static bool is_clearly_better(const struct paxos *paxos, const struct paxos_delay *theirs,
                              const struct paxos_delay *own)
{
    return length_us(own) > timeout_us(paxos) && theirs->usual_us != 0 &&
           length_us(theirs) < length_us(own) / SLOWER_FACTOR;
}

// Returns what `time_us` must shrink to for an election to pay, or 0 if it is short enough.
static uint64_t clearly_below_us(const struct paxos *paxos, uint64_t time_us)
{
    return time_us > paxos->config.heartbeat_us ? time_us / SLOWER_FACTOR : 0;
}

bool paxos__is_remote(const struct paxos *paxos, const struct peer *peer)
{
    uint64_t trip_us = paxos__quorum_trip_us(paxos, TRIP_USUAL);

    return trip_us != 0 && trip_us < clearly_below_us(paxos, peer->trip.distance_us);
}

// Returns the round trip below which a voter outdoes this node. A leader that was asked to lead
// does not yield for its distance, which the operator knows. A candidate finishes its campaign.
static uint64_t to_beat_us(const struct paxos *paxos)
{
    if (paxos->role == PAXOS_FOLLOWER)
        return clearly_below_us(paxos, trip_to_report_us(paxos));
    if (paxos->role == PAXOS_CANDIDATE || paxos->election.asked)
        return 0;
    return clearly_below_us(paxos, paxos->election.distance_us);
}

// A node that has just returned has no load yet, so its disk seems fast. But it must catch up
// before it can lead.
static bool lacks_much(const struct paxos *paxos, const struct peer *peer)
{
    const struct paxos_log *log = &paxos->log;

    return peer->seen_last < log->last &&
           (!paxos_log_knows(log, peer->seen_last) ||
            paxos_log_bytes(log, peer->seen_last, log->last) > 2 * PAXOS_WINDOW_BYTES_MAX);
}

enum paxos_outdone paxos__outdone(const struct paxos *paxos)
{
    const struct paxos_health *own = &paxos->health;
    uint64_t trip_us = to_beat_us(paxos);

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        const struct paxos_health *theirs = &peer->health;
        if (!peer->voter || !heard_lately(paxos, peer) || lacks_much(paxos, peer) ||
            theirs->flush.waiting_us == UINT64_MAX)
            continue;
        if (is_clearly_better(paxos, &theirs->flush, &own->flush) ||
            is_clearly_better(paxos, &theirs->execute, &own->execute))
            return PAXOS_BY_STORAGE;
        if (peer->trip.reported_us != 0 && peer->trip.reported_us < trip_us)
            return PAXOS_BY_LINKS;
    }
    return PAXOS_NOT_OUTDONE;
}

void paxos__note_outdone(struct paxos *paxos)
{
    paxos->leadership.outdone =
        paxos->role == PAXOS_LEADER ? paxos__outdone(paxos) : PAXOS_NOT_OUTDONE;
    if (paxos->leadership.outdone != PAXOS_BY_LINKS)
        return;
    paxos->election.yielded_us = paxos->step.now_us;
    paxos->election.yielded_trip_us = paxos__quorum_trip_us(paxos, TRIP_USUAL);
}

// A full link and a busy processor can make a sound leader lag by a heartbeat. If this node's own
// quorum is later than that at times, as under a CPU limit, a successor would lag as well.
void paxos__judge_leader(struct paxos *paxos)
{
    struct election *election = &paxos->election;
    const struct peer *leader = paxos__peer(paxos, election->leader_ballot.node);
    uint64_t allowed_us = larger(paxos->config.heartbeat_us * 3 / 2, election->lag_allowed_us);
    bool lags = leader != NULL && leader->trip.lag_us > allowed_us &&
                leader->trip.lag_us > paxos__quorum_trip_us(paxos, TRIP_SPREAD) &&
                paxos__quorum_trip_us(paxos, TRIP_USUAL) != 0 &&
                paxos__quorum_trip_us(paxos, TRIP_LAG) < leader->trip.lag_us / SLOWER_FACTOR;

    election->lagging = lags ? leader->node : 0;
}

bool paxos__lets_others_go_first(const struct paxos *paxos)
{
    return paxos__gave_up_lately(paxos) || paxos__outdone(paxos) != PAXOS_NOT_OUTDONE;
}
