// SPDX-License-Identifier: Apache-2.0
// Ballot leader election as in OmniPaxos (Ng, Haridi, Carbone, EuroSys '23). One node that reaches
// a quorum is enough for progress, and a working leader is not disturbed.
//
// In each round a node sends a heartbeat to all others. The voters that reply in time (timing.c)
// are its neighbours. A heartbeat says whether its sender accepts a leader. A follower does if its
// leader replies and is healthy. A leader is healthy, and accepts itself, while a quorum follows it
// and it makes progress (health.c). If neither a node nor any neighbour accepts a leader, and
// together they are a quorum, the node campaigns with a higher ballot. A leader that lags is used
// until then, but counts neither as accepted nor as a neighbour.
#include "base/assert.h"
#include "paxos/core.h"

enum {
    URGENT_ROUND_US = 10000, // length of a round while a leader is needed urgently
    URGENT_ROUNDS = 5,
    RANK_DELAY_US = 5000,     // delay of a campaign for each better claim
    MISSES_MAX = 2,           // missed rounds that end acceptance: one reply may be late
    UNHEALTHY_ROUNDS_MAX = 2, // rounds that a leader continues without a quorum
    BACK_OFF_MAX = 3,         // doublings of the random campaign delay
    COURTESY_HEARTBEATS = 3,  // extra delay that lets other nodes campaign first
};

static void see_ballot(struct paxos *paxos, struct ballot ballot)
{
    if (ballot.round > paxos->election.round_seen)
        paxos->election.round_seen = ballot.round;
}

// Whether the peer has replied in this round, or is no later than usual.
static bool replied(const struct paxos *paxos, const struct peer *peer)
{
    return paxos__replied_within(paxos, peer, 1);
}

static bool is_neighbour(const struct paxos *paxos, const struct peer *peer)
{
    return peer->voter && replied(paxos, peer) && peer->node != paxos->election.lagging;
}

static bool wants_to_keep_leader(const struct paxos *paxos)
{
    return paxos->election.accepts_leader &&
           paxos->election.leader_ballot.node != paxos->election.lagging;
}

// ---- Rounds -------------------------------------------------------------------------------------

static uint64_t round_length_us(const struct paxos *paxos)
{
    uint64_t length = paxos->config.heartbeat_us;

    if (paxos->election.urgent_rounds > 0) {
        uint64_t urgent_us = URGENT_ROUND_US + paxos__quorum_trip_us(paxos, TRIP_USUAL);
        return urgent_us < length ? urgent_us : length;
    }
    return length - length / 5 + paxos->step.random % (length * 2 / 5 + 1);
}

// The ballot that this node leads or campaigns in. A node that has stepped down announces none,
// because others would follow it.
static struct ballot announced_ballot(const struct paxos *paxos)
{
    return paxos->role == PAXOS_FOLLOWER ? (struct ballot){0} : paxos->own;
}

static void fill_heartbeat(const struct paxos *paxos, struct paxos_message *message, uint64_t round)
{
    message->round = round;
    message->leader = paxos->election.leader_ballot;
    message->accepts_leader = wants_to_keep_leader(paxos);
    message->promised = paxos->acceptor.promised;
    message->log_ballot = paxos->acceptor.log_ballot;
    message->last = paxos->log.last;
    message->decided = paxos->decided;
}

// Whether this node is a voter and, with the voters that replied in the previous round, a quorum.
static bool reaches_quorum(const struct paxos *paxos)
{
    size_t voters = 1;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        voters += peer->voter && paxos__replied_within(paxos, peer, 2);
    }
    return voters >= paxos->quorum && paxos__is_voter(paxos);
}

static void start_round(struct paxos *paxos)
{
    paxos->election.round++;
    paxos->election.round_ends_us = paxos->step.now_us + round_length_us(paxos);
    paxos->election.rounds[paxos->election.round % ROUNDS_NOTED] =
        (struct heartbeat_round){.began_us = paxos->step.now_us, .decided = paxos->decided};
    for (size_t i = 0; i < paxos->peer_count; i++) {
        struct paxos_message *message =
            paxos__message(paxos, paxos->peers[i].node, MESSAGE_HEARTBEAT, announced_ballot(paxos));
        if (message != NULL)
            fill_heartbeat(paxos, message, paxos->election.round);
    }
    paxos__send_health(paxos, reaches_quorum(paxos));
}

static bool leads_ballot(const struct paxos *paxos)
{
    return paxos->role != PAXOS_FOLLOWER && ballot_equal(paxos->own, paxos->election.leader_ballot);
}

static bool follows_no_higher_ballot(const struct paxos *paxos, const struct peer *peer)
{
    return peer->voter && !ballot_less(paxos->own, peer->leader);
}

size_t paxos__followers(const struct paxos *paxos, uint64_t round)
{
    size_t followers = 1;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        followers += follows_no_higher_ballot(paxos, peer) && peer->replied_round >= round;
    }
    return followers;
}

// Records the newest round since whose start a quorum has followed. Rounds count only once the
// ballot's first entry is decided, because only then are the decisions of earlier leaders known.
static void confirm(struct paxos *paxos)
{
    uint64_t round = paxos->election.round;

    while (round + ROUNDS_NOTED > paxos->election.round &&
           paxos__followers(paxos, round) < paxos->quorum)
        round--;
    const struct heartbeat_round *newest = &paxos->election.rounds[round % ROUNDS_NOTED];
    if (round + ROUNDS_NOTED == paxos->election.round || paxos->role != PAXOS_LEADER ||
        paxos->leadership.start_slot == 0 || newest->decided < paxos->leadership.start_slot ||
        newest->began_us < paxos->leadership.confirmed_us)
        return;
    ASSERT(newest->began_us >= paxos->leadership.since_us);
    paxos->leadership.confirmed_us = newest->began_us;
    paxos->leadership.confirmed_decided = newest->decided;
}

static bool is_fit_to_lead(const struct paxos *paxos)
{
    return !paxos__is_stuck(paxos) && paxos__outdone(paxos) == PAXOS_NOT_OUTDONE;
}

// A follower's reply counts for ROUNDS_KEPT rounds, because replies may be late if large values
// saturate a link. A campaign that begins an epoch has no replies yet, so it gets time for them.
static bool leader_is_healthy(struct paxos *paxos)
{
    bool is_young = paxos->step.now_us < paxos->candidacy.awaited_us + 2 * paxos->election.wait_us;
    size_t followers = 1;
    bool better = false;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        followers += follows_no_higher_ballot(paxos, peer) &&
                     paxos__replied_within(paxos, peer, ROUNDS_KEPT);
        better = better || (peer->voter && replied(paxos, peer) && peer->accepts_leader &&
                            ballot_less(paxos->own, peer->leader));
    }
    confirm(paxos);
    return is_fit_to_lead(paxos) && (followers >= paxos->quorum || better || is_young);
}

static bool follower_accepts_leader(const struct paxos *paxos, bool heard)
{
    if (paxos->election.leader_ballot.round == 0)
        return false; // there is no leader to accept
    if (heard)
        return true;
    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (replied(paxos, peer) && peer->accepts_leader &&
            ballot_equal(peer->ballot, paxos->election.leader_ballot))
            return true;
    }
    return false;
}

// Returns what speaks against a campaign: the neighbours are no quorum, or one accepts a leader.
static struct paxos_obstacle survey_neighbours(const struct paxos *paxos)
{
    struct paxos_obstacle obstacle = {.count = paxos__is_voter(paxos)};

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (!is_neighbour(paxos, peer))
            continue;
        obstacle.count++;
        if (peer->accepts_leader) {
            obstacle.kind = PAXOS_OTHER_LEADER;
            obstacle.node = peer->leader.node != paxos->config.node ? peer->leader.node : 0;
        }
    }
    if (obstacle.count < paxos->quorum)
        obstacle.kind = PAXOS_FEW_REPLIES;
    return obstacle;
}

static bool may_take_over(const struct paxos *paxos)
{
    return survey_neighbours(paxos).kind == PAXOS_NO_OBSTACLE && !paxos__is_hanging(paxos) &&
           paxos__is_voter(paxos);
}

// While campaigns fail in turn, this node's own tells more than that of a neighbour.
static struct paxos_obstacle find_obstacle(const struct paxos *paxos)
{
    struct paxos_obstacle obstacle = survey_neighbours(paxos);
    size_t promises = paxos__promises(paxos);

    if (obstacle.kind != PAXOS_FEW_REPLIES && promises < paxos->quorum &&
        (paxos->role == PAXOS_CANDIDATE || paxos__gave_up_lately(paxos)))
        return (struct paxos_obstacle){.kind = PAXOS_FEW_PROMISES, .count = (uint16_t)promises};
    return obstacle;
}

// Counts the neighbours with a better claim, so that the best one campaigns first.
static unsigned rank(const struct paxos *paxos)
{
    unsigned better = 0;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (!is_neighbour(paxos, peer))
            continue;
        int order = ballot_compare(peer->seen_log_ballot, paxos->acceptor.log_ballot);
        if (order == 0)
            order = (peer->seen_last > paxos->log.last) - (peer->seen_last < paxos->log.last);
        if (order == 0)
            order = peer->node < paxos->config.node ? 1 : -1;
        better += order > 0;
    }
    return better;
}

static void plan_campaign(struct paxos *paxos, bool urgent)
{
    uint64_t delay_us = rank(paxos) * (uint64_t)RANK_DELAY_US;

    ASSERT(paxos->election.preempted <= BACK_OFF_MAX);
    if (paxos->election.preempted > 0 || !urgent)
        delay_us +=
            paxos->step.random %
            ((paxos->config.heartbeat_us << paxos->election.preempted) / (urgent ? 1 : 2) + 1);
    if (paxos__lets_others_go_first(paxos))
        delay_us += COURTESY_HEARTBEATS * paxos->config.heartbeat_us;
    paxos->election.campaign_us = paxos->step.now_us + delay_us;
}

// Abandons a campaign that is stuck or outdone. No other node campaigns while a candidate reports
// that it is healthy.
static void abandon_failed_campaign(struct paxos *paxos)
{
    if (paxos->role != PAXOS_CANDIDATE || is_fit_to_lead(paxos))
        return;
    paxos->election.gave_up_us = paxos->step.now_us;
    paxos__preempted(paxos, paxos->own);
}

static void count_unhealthy_rounds(struct paxos *paxos)
{
    if (paxos->role != PAXOS_LEADER || paxos->election.accepts_leader) {
        paxos->leadership.unhealthy_rounds = 0;
        return;
    }
    if (++paxos->leadership.unhealthy_rounds > UNHEALTHY_ROUNDS_MAX && is_fit_to_lead(paxos))
        paxos__step_down(paxos);
}

// Forgets an announced ballot that this node never promised and no longer accepts, as a restart
// would. Otherwise the node would wait for that ballot's owner, and not follow the leader that all
// other nodes have.
static void forget_announced_ballot(struct paxos *paxos)
{
    if (!leads_ballot(paxos) &&
        ballot_less(paxos->acceptor.promised, paxos->election.leader_ballot))
        paxos->election.leader_ballot = paxos->acceptor.promised;
}

// A peer cannot join a ballot below its promise, so the leader campaigns above it. But if the peer
// follows a working leader of a higher ballot, a quorum has promised that ballot, and this node
// steps down. Otherwise the two leaders would depose each other for ever. If the peer follows a
// candidate, the leader awaits the result: it may be the reason for that campaign.
static void answer_higher_promises(struct paxos *paxos)
{
    struct ballot highest = paxos->own, leading = paxos->own;

    if (paxos->role != PAXOS_LEADER || !paxos->election.accepts_leader)
        return;
    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (!replied(paxos, peer))
            continue;
        bool elects = peer->accepts_leader && ballot_less(paxos->own, peer->leader);
        if (!elects && ballot_less(highest, peer->seen_promised))
            highest = peer->seen_promised;
        if (peer->accepts_leader && ballot_less(leading, peer->seen_log_ballot))
            leading = peer->seen_log_ballot;
    }
    if (ballot_less(paxos->own, leading))
        paxos__preempted(paxos, leading);
    else if (ballot_less(paxos->own, highest))
        paxos__campaign(paxos);
}

static void end_round(struct paxos *paxos)
{
    paxos__update_trips(paxos);
    paxos__note_outdone(paxos);
    paxos__judge_leader(paxos);
    answer_higher_promises(paxos);
    abandon_failed_campaign(paxos);
    bool urgent = paxos->election.urgent_rounds > 0;
    bool heard =
        paxos->election.heard_leader_us + paxos->config.heartbeat_us > paxos->step.now_us &&
        !urgent;

    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (replied(paxos, peer) && ballot_less(paxos->election.leader_ballot, peer->ballot))
            paxos->election.leader_ballot = peer->ballot;
    }
    bool content =
        leads_ballot(paxos) ? leader_is_healthy(paxos) : follower_accepts_leader(paxos, heard);
    paxos->election.misses = content ? 0 : paxos->election.misses + 1;
    bool certain = urgent || paxos->election.leader_unhealthy ||
                   (leads_ballot(paxos) && !is_fit_to_lead(paxos));
    paxos->election.accepts_leader = content || (paxos->election.accepts_leader && !certain &&
                                                 paxos->election.misses < MISSES_MAX);
    if (!paxos->election.accepts_leader)
        forget_announced_ballot(paxos);
    count_unhealthy_rounds(paxos);
    if (urgent)
        paxos->election.urgent_rounds--;
    if (paxos->election.accepts_leader)
        paxos->election.urgent_rounds = 0;
    if (!wants_to_keep_leader(paxos) && may_take_over(paxos)) {
        if (paxos->election.campaign_us == 0)
            plan_campaign(paxos, urgent);
    } else {
        paxos->election.campaign_us = 0;
    }
    paxos->election.obstacle = find_obstacle(paxos);
    start_round(paxos);
}

// Whether all voters except the lost leader have replied, and none accepts a leader. The round can
// then end early. A voter that still accepts one may not have noticed the loss yet.
static bool all_have_lost_leader(const struct paxos *paxos)
{
    for (size_t i = 0; i < paxos->peer_count; i++) {
        const struct peer *peer = &paxos->peers[i];
        if (peer->voter && peer->node != paxos->election.leader_ballot.node &&
            (!replied(paxos, peer) || peer->accepts_leader))
            return false;
    }
    return true;
}

static void end_urgent_round(struct paxos *paxos)
{
    if (paxos->election.urgent_rounds > 0 && all_have_lost_leader(paxos))
        end_round(paxos);
}

// ---- Events -------------------------------------------------------------------------------------

void paxos__election_start(struct paxos *paxos)
{
    see_ballot(paxos, paxos->acceptor.promised);
    paxos->election.leader_ballot = paxos->acceptor.promised;
    if (paxos->peer_count == 0) {
        paxos__campaign(paxos);
        return;
    }
    paxos->election.urgent_rounds = URGENT_ROUNDS;
    start_round(paxos);
}

void paxos__election_restart(struct paxos *paxos, bool first)
{
    paxos->election.leader_ballot = (struct ballot){0};
    paxos->election.leader_unhealthy = paxos->election.accepts_leader = false;
    paxos->election.heard_leader_us = 0;
    paxos->election.preempted = 0;
    paxos->election.campaign_us = first && paxos__is_voter(paxos) ? paxos->step.now_us : 0;
    paxos->election.urgent_rounds = URGENT_ROUNDS;
    start_round(paxos);
}

void paxos__election_peers(struct paxos *paxos)
{
    bool alone = paxos->election.round_ends_us == 0 && paxos->role != PAXOS_FOLLOWER;

    if (alone && paxos->peer_count > 0)
        start_round(paxos);
}

void paxos__election_tick(struct paxos *paxos)
{
    if (paxos->election.round_ends_us == 0)
        return;
    if (paxos->election.campaign_us != 0 && paxos->step.now_us >= paxos->election.campaign_us) {
        paxos->election.campaign_us = 0;
        paxos->election.urgent_rounds = 0;
        paxos__campaign(paxos);
    }
    if (paxos->step.now_us >= paxos->election.round_ends_us)
        end_round(paxos);
}

void paxos__greet(struct paxos *paxos, uint16_t node)
{
    struct paxos_message *message =
        paxos__message(paxos, node, MESSAGE_HEARTBEAT, announced_ballot(paxos));

    if (message != NULL)
        fill_heartbeat(paxos, message, paxos->election.round);
}

void paxos__on_heartbeat(struct paxos *paxos, const struct paxos_message *message)
{
    bool leads = message->ballot.round > 0 && ballot_equal(message->ballot, message->leader);
    struct paxos_message *reply =
        paxos__message(paxos, message->from, MESSAGE_HEARTBEAT_REPLY, announced_ballot(paxos));

    if (reply != NULL)
        fill_heartbeat(paxos, reply, message->round);
    see_ballot(paxos, message->ballot);
    see_ballot(paxos, message->leader);
    paxos__peer(paxos, message->from)->accepts_leader =
        message->accepts_leader; // newer than its last reply
    if (!leads || ballot_less(message->ballot, paxos->acceptor.promised)) {
        end_urgent_round(paxos);
        return;
    }
    paxos__raise_leader_ballot(paxos, message->ballot);
    if (ballot_equal(message->ballot, paxos->election.leader_ballot))
        paxos->election.leader_unhealthy = !message->accepts_leader;
    paxos__follow(paxos, message->ballot);
    if (!ballot_equal(message->ballot, paxos->acceptor.log_ballot) ||
        !ballot_equal(message->ballot, paxos->acceptor.promised)) {
        paxos__request_prepare(paxos, message->from);
        return;
    }
    if (paxos->role == PAXOS_FOLLOWER)
        paxos->leader = message->from; // also after a restart, when only heartbeats arrive
    paxos__learn_decided(paxos, message->decided);
    // Our log lacks decided entries. They may be in flight, or the leader may not know where our
    // log ends because a reply was lost.
    if (message->decided > paxos->log.last)
        paxos__request_prepare(paxos, message->from);
}

// A leader's log holds everything decided up to its ballot, so it must reach the slot that was
// decided here when the heartbeat was sent.
static bool leader_lacks_decided(const struct paxos *paxos, const struct paxos_message *reply)
{
    const struct heartbeat_round *asked = &paxos->election.rounds[reply->round % ROUNDS_NOTED];

    return reply->round + ROUNDS_NOTED > paxos->election.round &&
           ballot_equal(reply->ballot, reply->log_ballot) &&
           !ballot_less(reply->ballot, paxos->acceptor.promised) && reply->last < asked->decided;
}

void paxos__on_heartbeat_reply(struct paxos *paxos, const struct paxos_message *message)
{
    struct peer *peer = paxos__peer(paxos, message->from);

    see_ballot(paxos, message->promised);
    see_ballot(paxos, message->leader);
    if (message->round > paxos->election.round || message->round <= peer->replied_round ||
        message->round <= peer->down_round)
        return;
    paxos__note_reply(paxos, peer, message->round);
    peer->replied_round = message->round;
    peer->accepts_leader = message->accepts_leader;
    peer->ballot = message->ballot;
    peer->leader = message->leader;
    peer->seen_promised = message->promised;
    peer->seen_log_ballot = message->log_ballot;
    peer->seen_last = message->last;
    if (leader_lacks_decided(paxos, message))
        paxos__fault(paxos, PAXOS_OTHERS_FORGOT);
    end_urgent_round(paxos);
}

void paxos__on_peer_down(struct paxos *paxos, uint16_t node)
{
    struct peer *peer = paxos__peer(paxos, node);

    peer->replied_round = 0; // it no longer counts as a follower
    peer->down_round = paxos->election.round;
    peer->trip.reported_us = 0; // it may come back over other links
    if (paxos->election.round_ends_us == 0 || leads_ballot(paxos) ||
        node != paxos->election.leader_ballot.node)
        return;
    paxos->election.accepts_leader = false;
    paxos->election.heard_leader_us = 0;
    paxos->election.urgent_rounds = URGENT_ROUNDS;
    start_round(paxos);
}

void paxos__raise_leader_ballot(struct paxos *paxos, struct ballot ballot)
{
    see_ballot(paxos, ballot);
    if (!ballot_less(paxos->election.leader_ballot, ballot))
        return;
    paxos->election.leader_unhealthy = false;
    paxos->election.leader_ballot = ballot;
}

void paxos__follow(struct paxos *paxos, struct ballot ballot)
{
    struct peer *owner = paxos__peer(paxos, ballot.node);

    // The replies so far are from before this campaign.
    if (ballot_less(paxos->election.leader_ballot, ballot)) {
        paxos->election.urgent_rounds = 0;
        if (owner != NULL) {
            owner->accepts_leader = true;
            owner->ballot = ballot;
        }
    }
    paxos__raise_leader_ballot(paxos, ballot);
    if (!ballot_equal(ballot, paxos->election.leader_ballot) || paxos->election.leader_unhealthy)
        return;
    paxos->election.heard_leader_us = paxos->step.now_us;
    paxos->election.accepts_leader = true;
    if (!wants_to_keep_leader(paxos))
        return;
    paxos->election.campaign_us = 0;
    if (!ballot_equal(ballot, paxos->own))
        paxos->election.preempted = 0;
}

void paxos__preempted(struct paxos *paxos, struct ballot ballot)
{
    see_ballot(paxos, ballot);
    if (paxos->election.preempted < BACK_OFF_MAX)
        paxos->election.preempted++;
    paxos->election.accepts_leader = false;
    paxos__step_down(paxos);
}

uint64_t paxos__election_deadline_us(const struct paxos *paxos)
{
    if (paxos->election.round_ends_us == 0)
        return UINT64_MAX;
    if (paxos->election.campaign_us != 0 &&
        paxos->election.campaign_us < paxos->election.round_ends_us)
        return paxos->election.campaign_us;
    return paxos->election.round_ends_us;
}
