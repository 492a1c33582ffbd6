// SPDX-License-Identifier: Apache-2.0
// The decided log of the whole cluster. A slot gets its value when the first node considers it
// decided, and must keep it for ever, across all restarts.
#include <inttypes.h>
#include <stdlib.h>

#include "base/memory.h"
#include "storage/state/position.h"
#include "tests/sim/epochs.h"
#include "tests/sim/checks/oracle_internal.h"

void oracle_make(struct world *world)
{
    world->oracle = memory_zalloc(sizeof *world->oracle);
}

void oracle_free(struct world *world)
{
    struct oracle *oracle = world->oracle;

    for (size_t i = 0; i < oracle->count; i++)
        blob_unref(oracle->slots[i].entry.value);
    free(oracle->slots);
    free(oracle->leaders);
    map_deinit(&oracle->proposed);
    free(oracle);
}

static struct decided_slot *slot_of(const struct world *world, paxos_slot slot)
{
    return &world->oracle->slots[slot - 1];
}

static void add(struct world *world, const struct entry *entry)
{
    struct oracle *oracle = world->oracle;

    if (oracle->count == oracle->capacity) {
        oracle->capacity = oracle->capacity * 2 + 256;
        oracle->slots = memory_realloc(oracle->slots, oracle->capacity * sizeof *oracle->slots);
    }
    oracle->slots[oracle->count++] = (struct decided_slot){
        .entry = *entry, .decided_ns = world->now_ns, .quiet = oracle_is_quiet(world)};
    blob_ref(entry->value);
    epochs_decided(world, entry);
    world_count(world, COUNT_SLOTS);
    world_note(world, &entry->hash, sizeof entry->hash);
}

// When a slot is decided, a quorum of its epoch's voters must have the entry on disk. If a leader
// decides it, those logs must be of the leader's ballot, or of a higher ballot or later epoch that
// adopted the entry.
static void check_durable(struct node *node, const struct entry *entry)
{
    struct world *world = node->world;
    bool leads = node->status.role == PAXOS_LEADER;
    node_set voters = epochs_voters(world, entry->epoch), holders = 0;

    for (size_t i = 0; i < world->swarm.nodes; i++) {
        const struct shadow *shadow = oracle_disk(&world->nodes[i]);
        if (leads && shadow->epoch <= entry->epoch &&
            ballot_compare(shadow->log_ballot, node->status.ballot) < 0)
            continue;
        if (shadow_holds(shadow, entry->slot, entry->hash))
            holders |= 1u << i;
    }
    if (!is_quorum(holders, voters))
        world_fail(world, SIM_CORRECTNESS, "durability",
                   "node %u considers slot %" PRIu64
                   " decided, which the disks %x hold%s; the voters are %x",
                   node->id, entry->slot, holders, leads ? " in its ballot" : "", voters);
}

// A node that knows a decision must have promised the ballot that made it. Otherwise it could help
// elect a stale candidate that knows less. A leader of a later epoch may learn of the decision
// while it leads, so its ballot does not count.
static void check_promised(struct node *node, struct decided_slot *decided)
{
    const struct paxos_status *status = &node->status;

    if (status->role == PAXOS_LEADER && status->members.epoch == decided->entry.epoch &&
        (decided->ballot.round == 0 || ballot_compare(status->ballot, decided->ballot) < 0))
        decided->ballot = status->ballot;
    if (ballot_compare(status->ballot, decided->ballot) < 0)
        world_fail(node->world, SIM_CORRECTNESS, "promise",
                   "node %u knows slot %" PRIu64 " that ballot %" PRIu64
                   ".%u decided, but has promised only %" PRIu64 ".%u",
                   node->id, decided->entry.slot, decided->ballot.round, decided->ballot.node,
                   status->ballot.round, status->ballot.node);
}

void oracle_executing(struct node *node, const struct entry *entry)
{
    struct world *world = node->world;

    if (!shadow_holds(&node->shadow, entry->slot, entry->hash))
        world_fail(world, SIM_CORRECTNESS, "durability",
                   "node %u executes slot %" PRIu64 ", which its own disk does not hold", node->id,
                   entry->slot);
    if (entry->slot > world->oracle->count ||
        !hash128_equal(slot_of(world, entry->slot)->entry.hash, entry->hash))
        world_fail(world, SIM_CORRECTNESS, "agreement",
                   "node %u executes slot %" PRIu64 " with a value that was not decided", node->id,
                   entry->slot);
    if (ballot_compare(node->shadow.promised, slot_of(world, entry->slot)->ballot) < 0)
        world_fail(world, SIM_CORRECTNESS, "promise",
                   "node %u executes slot %" PRIu64
                   " before its promise of the ballot that decided it is durable",
                   node->id, entry->slot);
}

void oracle_decided(struct node *node, const struct entry *entry)
{
    struct world *world = node->world;

    check_durable(node, entry);
    if (entry->slot > world->oracle->count + 1)
        world_fail(world, SIM_CORRECTNESS, "agreement",
                   "node %u considers slot %" PRIu64 " decided, but the slot before is not",
                   node->id, entry->slot);
    if (entry->slot == world->oracle->count + 1)
        add(world, entry);
    struct decided_slot *known = slot_of(world, entry->slot);
    if (!hash128_equal(known->entry.hash, entry->hash))
        world_fail(world, SIM_CORRECTNESS, "agreement",
                   "node %u considers slot %" PRIu64 " decided with the value of ballot %" PRIu64
                   ".%u, but the value of %" PRIu64 ".%u was decided",
                   node->id, entry->slot, entry->origin.round, entry->origin.node,
                   known->entry.origin.round, known->entry.origin.node);
    check_promised(node, known);
}

// Hashes what the digest omits: the counters, and the start of the history.
static uint64_t position_hash(const struct state_position *position)
{
    struct buffer encoded = {0};

    position_write(&encoded, position);
    uint64_t hash = hash64(encoded.data, encoded.length, 0);
    buffer_deinit(&encoded);
    return hash;
}

void oracle_executed(struct node *node, paxos_slot slot, const struct state_position *position,
                     uint64_t results)
{
    struct decided_slot *decided = slot_of(node->world, slot);
    uint64_t hash = position_hash(position);

    if (!decided->executed) {
        decided->executed = true;
        decided->digest = position->digest;
        decided->position = hash;
        decided->zxid = position->zxid;
        decided->results = results;
    }
    if (!hash128_equal(decided->digest, position->digest))
        world_fail(node->world, SIM_CORRECTNESS, "digest",
                   "the state of node %u differs from other nodes after slot %" PRIu64, node->id,
                   slot);
    if (decided->position != hash)
        world_fail(node->world, SIM_CORRECTNESS, "position",
                   "the counters of node %u differ from other nodes after slot %" PRIu64, node->id,
                   slot);
    if (decided->results != results)
        world_fail(node->world, SIM_CORRECTNESS, "results",
                   "the results of node %u differ from other nodes in slot %" PRIu64, node->id,
                   slot);
}

void oracle_position(struct node *node, const struct state_position *position)
{
    struct world *world = node->world;

    if (position->applied == 0)
        return;
    if (position->applied > world->oracle->count)
        world_fail(world, SIM_CORRECTNESS, "agreement",
                   "node %u recovered slot %" PRIu64 ", which was never decided", node->id,
                   position->applied);
    struct decided_slot *decided = slot_of(world, position->applied);
    check_promised(node, decided);
    if (!hash128_equal(decided->entry.hash, position->hash))
        world_fail(world, SIM_CORRECTNESS, "agreement",
                   "node %u recovered slot %" PRIu64 " with a value that was not decided", node->id,
                   position->applied);
    if (decided->executed && !hash128_equal(decided->digest, position->digest))
        world_fail(world, SIM_CORRECTNESS, "digest",
                   "the recovered state of node %u differs from other nodes at slot %" PRIu64,
                   node->id, position->applied);
    if (decided->executed && decided->position != position_hash(position))
        world_fail(world, SIM_CORRECTNESS, "position",
                   "the recovered counters of node %u differ from other nodes at slot %" PRIu64,
                   node->id, position->applied);
}

paxos_slot oracle_last(const struct world *world)
{
    return world->oracle->count;
}

const struct entry *oracle_entry(const struct world *world, paxos_slot slot)
{
    return &slot_of(world, slot)->entry;
}

struct hash128 oracle_digest(const struct world *world, paxos_slot slot, bool *known)
{
    *known = slot_of(world, slot)->executed;
    return slot_of(world, slot)->digest;
}

paxos_slot oracle_slot_of_zxid(const struct world *world, uint64_t zxid)
{
    paxos_slot slot = oracle_last(world);

    while (slot > 0 && slot_of(world, slot)->zxid != zxid)
        slot--;
    return slot;
}

bool oracle_contradicts(const struct node *node)
{
    paxos_slot next = node->status.decided + 1;

    return node->up && next <= node->status.last && next <= oracle_last(node->world) &&
           !hash128_equal(paxos_entry(node->paxos, next)->hash,
                          slot_of(node->world, next)->entry.hash);
}
