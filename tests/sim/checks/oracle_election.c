// SPDX-License-Identifier: Apache-2.0
// Checks phase 1 from outside: compares the promises that a candidate received with the log that it
// then leads with.
#include <inttypes.h>
#include <stdlib.h>

#include "base/memory.h"
#include "paxos/core.h"
#include "server/replication/forward.h"
#include "tests/sim/epochs.h"
#include "tests/sim/checks/oracle_internal.h"

#define QUIET_NS (2 * SECOND_NS) // a quiet cluster has a leader by then

// ---- Phase 1 -----------------------------------------------------------------------------------

static int compare_claims(const struct claim *a, const struct claim *b)
{
    int order = ballot_compare(a->log_ballot, b->log_ballot);

    return order != 0 ? order : (a->last > b->last) - (a->last < b->last);
}

// A voter may send several claims, all true. Keep the lowest, which demands the least of the
// leader.
static void keep_claim(struct node *node, const struct paxos_message *promise)
{
    struct campaign *campaign = &node->world->oracle->campaigns[node->index];
    struct claim claim = {
        .log_ballot = promise->log_ballot, .last = promise->last, .hash = promise->hash};

    if (promise->from == 0 || promise->from > node->world->swarm.nodes ||
        promise->epoch != node->status.members.epoch ||
        ballot_compare(promise->ballot, campaign->ballot) < 0)
        return;
    if (ballot_compare(campaign->ballot, promise->ballot) != 0)
        *campaign = (struct campaign){.ballot = promise->ballot};
    uint16_t from = (uint16_t)(promise->from - 1);
    if ((campaign->from >> from & 1) == 0 || compare_claims(&claim, &campaign->claims[from]) < 0)
        campaign->claims[from] = claim;
    campaign->from |= 1u << from;
}

void oracle_delivered(struct node *node, const uint8_t *data, size_t length)
{
    struct paxos_message message;

    if (length < 2 || data[0] != FRAME_PAXOS || data[1] != MESSAGE_PROMISE ||
        paxos_message_decode(data + 1, length - 1, &message) != ERROR_OK)
        return;
    if (message.ballot.node == node->id)
        keep_claim(node, &message);
    paxos_message_release(&message);
}

// Returns the end of the log that the leader adopted: its log without the entries of its own
// ballot. It has none of those yet if its log was full. The search stops at log.first, because
// earlier slots may exist only in a checkpoint that is not loaded yet.
static struct claim adopted(const struct node *node)
{
    struct claim claim = {.last = node->status.last};
    paxos_slot first = node->paxos->log.first;

    for (paxos_slot slot = claim.last; slot > node->status.applied && slot >= first; slot--) {
        const struct entry *entry = paxos_entry(node->paxos, slot);
        if (slot == claim.last)
            claim.hash = entry->hash;
        if (ballot_compare(entry->origin, node->status.ballot) != 0)
            break;
        claim.last = slot - 1;
        claim.hash = entry->prev_hash;
    }
    return claim;
}

// The adopted log must be the best claim in a quorum of voters, counting the leader's own.
static void check_adopted(struct node *node, paxos_slot own_last)
{
    struct world *world = node->world;
    const struct campaign *campaign = &world->oracle->campaigns[node->index];
    struct claim own = {.log_ballot = node->shadow.log_ballot, .last = own_last};
    struct claim chosen = adopted(node);
    node_set voters = epochs_voters(world, node->status.members.epoch);
    node_set from = campaign->from & voters, below = 0;
    bool named = false;

    if (ballot_compare(campaign->ballot, node->status.ballot) != 0)
        from = 0;
    if (chosen.last == own_last && (chosen.last > node->shadow.last ||
                                    shadow_holds(&node->shadow, chosen.last, chosen.hash))) {
        named = true;
        chosen.log_ballot = own.log_ballot;
    }
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        const struct claim *claim = &campaign->claims[i];
        if ((from >> i & 1) == 0 || claim->last != chosen.last ||
            !hash128_equal(claim->hash, chosen.hash))
            continue;
        named = true;
        if (ballot_compare(claim->log_ballot, chosen.log_ballot) > 0)
            chosen.log_ballot = claim->log_ballot;
    }
    if (compare_claims(&own, &chosen) <= 0)
        below = 1u << node->index;
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        if ((from >> i & 1) != 0 && compare_claims(&campaign->claims[i], &chosen) <= 0)
            below |= 1u << i;
    }
    if (!named || !is_quorum(below, voters))
        world_fail(world, SIM_CORRECTNESS, "phase-1",
                   "node %u leads in ballot %" PRIu64 ".%u with the log %" PRIu64
                   ".%u up to slot %" PRIu64 ", %s of the claims of %x, itself included",
                   node->id, node->status.ballot.round, node->status.ballot.node,
                   chosen.log_ballot.round, chosen.log_ballot.node, chosen.last,
                   named ? "which is not the best" : "which is not one", below);
}

// ---- Leaders -----------------------------------------------------------------------------------

static struct leader *find_leader(struct oracle *oracle, struct ballot ballot)
{
    for (size_t i = oracle->leader_count; i-- > 0;) {
        if (ballot_compare(oracle->leaders[i].ballot, ballot) == 0)
            return &oracle->leaders[i];
    }
    return NULL;
}

// A new leader with the highest ballot of its epoch must have every slot decided so far, up to the
// end of that epoch.
static void check_complete(struct node *node)
{
    const struct oracle *oracle = node->world->oracle;
    const struct paxos_status *status = &node->status;
    paxos_slot decided = epochs_last(node->world, status->members.epoch);

    for (size_t i = 0; i < oracle->leader_count; i++) {
        if (oracle->leaders[i].epoch == status->members.epoch &&
            ballot_compare(oracle->leaders[i].ballot, status->ballot) > 0)
            return;
    }
    if (status->last < decided)
        world_fail(node->world, SIM_CORRECTNESS, "completeness",
                   "node %u leads in ballot %" PRIu64 ".%u with a log up to slot %" PRIu64
                   ", but slot %" PRIu64 " is decided",
                   node->id, status->ballot.round, status->ballot.node, status->last, decided);
}

// A leader must be a voter, and have durable promises from a quorum of its epoch's voters.
static void check_elected(struct node *node)
{
    struct world *world = node->world;
    struct ballot ballot = node->status.ballot;
    node_set voters = epochs_voters(world, node->status.members.epoch), promises = 0;

    for (size_t i = 0; i < world->swarm.nodes; i++) {
        if (ballot_compare(oracle_disk(&world->nodes[i])->promised, ballot) >= 0)
            promises |= 1u << i;
    }
    if (!is_quorum(promises, voters) || (voters >> node->index & 1) == 0)
        world_fail(world, SIM_CORRECTNESS, "one-leader",
                   "node %u leads in ballot %" PRIu64
                   ".%u, which %x have promised; the voters are %x",
                   node->id, ballot.round, ballot.node, promises, voters);
}

// When a leader reports the last decided slot as of some time, no later slot may have been decided
// before that time on any node.
static void check_confirmed(struct node *node)
{
    const struct paxos_status *status = &node->status;
    const struct oracle *oracle = node->world->oracle;
    paxos_slot next = status->confirmed_decided + 1;

    if (status->confirmed_us == 0 || next > oracle->count)
        return;
    uint64_t since_ns = node_time(node).monotonic_ns - status->confirmed_us * MICROSECOND_NS;
    uint64_t decided_ns = oracle->slots[next - 1].decided_ns;
    uint64_t age_ns = node_local_span_ns(node, node->world->now_ns - decided_ns);
    if (age_ns > since_ns + MICROSECOND_NS)
        world_fail(node->world, SIM_CORRECTNESS, "freshness",
                   "node %u says that slot %" PRIu64 " was the last %" PRIu64
                   " us ago, but the next one was decided %" PRIu64 " us ago",
                   node->id, status->confirmed_decided, since_ns / 1000, age_ns / 1000);
}

bool oracle_is_quiet(const struct world *world)
{
    return world->mode == MODE_QUIET &&
           world->now_ns > world->oracle->yielded_ns + QUIET_NS + world->swarm.strain_ns &&
           epochs_settled(world);
}

// The time of the decision counts, not that of the execution, because a node that joins later also
// executes slots from before the cluster was quiet.
void oracle_skipped(struct node *node, paxos_slot slot)
{
    if (node->world->oracle->slots[slot - 1].quiet)
        world_fail(node->world, SIM_CORRECTNESS, "quiet",
                   "slot %" PRIu64 " repeats a command that is already in the log", slot);
}

// A node campaigns in a round above all that it has seen. So candidates of the same round have not
// heard of each other, as when one is throttled before it can send its PREPARE. They may win in
// turn, but that is one election.
static bool is_first_of_its_round(const struct oracle *oracle, size_t index)
{
    const struct leader *leader = &oracle->leaders[index];

    for (size_t i = 0; i < index; i++) {
        if (oracle->leaders[i].epoch == leader->epoch &&
            oracle->leaders[i].ballot.round == leader->ballot.round)
            return false;
    }
    return true;
}

// Without faults, an epoch needs few elections: the first, one more while the nodes have not
// measured their round trips, and the one that replaces a remote or lagging leader.
static void check_few_elections(struct node *node)
{
    enum { ELECTIONS_MAX = 3 };
    const struct oracle *oracle = node->world->oracle;
    size_t elections = 0;

    for (size_t i = 0; i < oracle->leader_count; i++)
        elections += oracle->leaders[i].epoch == node->status.members.epoch &&
                     is_first_of_its_round(oracle, i);
    if (elections > ELECTIONS_MAX)
        world_fail(node->world, SIM_CORRECTNESS, "elections",
                   "node %u wins election number %zu of an epoch without faults", node->id,
                   elections);
}

void oracle_stepped(struct node *node)
{
    struct oracle *oracle = node->world->oracle;
    const struct paxos_status *status = &node->status;

    epochs_check(node);
    if ((status->outdone == PAXOS_BY_LINKS || status->leader_lags) && node->world->swarm.is_distant)
        oracle->yielded_ns = node->world->now_ns;
    if (status->role != PAXOS_LEADER)
        return;
    check_confirmed(node);
    struct leader *known = find_leader(oracle, status->ballot);
    if (known != NULL && known->run == node->run && status->ballot.node == node->id)
        return;
    if (known != NULL || status->ballot.node != node->id)
        world_fail(node->world, SIM_CORRECTNESS, "one-leader",
                   "node %u leads in ballot %" PRIu64 ".%u, which belongs to another node or run",
                   node->id, status->ballot.round, status->ballot.node);
    check_elected(node);
    check_adopted(node, node->candidate_last);
    check_complete(node);
    if (oracle->leader_count == oracle->leader_capacity) {
        oracle->leader_capacity = oracle->leader_capacity * 2 + 64;
        oracle->leaders =
            memory_realloc(oracle->leaders, oracle->leader_capacity * sizeof *oracle->leaders);
    }
    oracle->leaders[oracle->leader_count++] =
        (struct leader){.epoch = status->members.epoch, .ballot = status->ballot, .run = node->run};
    world_count(node->world, COUNT_LEADERS);
    if (node->world->mode == MODE_QUIET && node->world->swarm.is_distant)
        check_few_elections(node);
    if (oracle_is_quiet(node->world))
        world_fail(node->world, SIM_CORRECTNESS, "quiet",
                   "node %u became leader although the previous leader had no fault", node->id);
}
