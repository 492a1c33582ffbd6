// SPDX-License-Identifier: Apache-2.0
// Random changes of the voters: picks a set of nodes, and retries until a leader proposes one.
#include "tests/sim/epochs.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"
#include "tests/sim/faults.h"
#include "tests/sim/checks/oracle.h"

enum { TRIES = 20, PROPOSALS_MAX = 64 };

#define SETTLE_NS SECOND_NS

struct epoch {
    node_set voters;
    paxos_slot last; // 0 while the epoch lasts
    uint64_t since_ns;
};

// The voters that a leader has proposed for the epoch after `epoch`. They may never be decided.
struct proposal {
    uint64_t epoch;
    paxos_slot slot; // slot of the state that they were computed from
    node_set voters;
};

struct epochs {
    struct epoch *all; // epoch 1 first
    size_t count;
    struct proposal proposals[PROPOSALS_MAX]; // ring buffer of the newest proposals
    size_t proposed;
};

static node_set set_of(const struct paxos_members *members)
{
    node_set set = 0;

    for (size_t i = 0; i < members->count; i++)
        set |= 1u << (members->node[i] - 1);
    return set;
}

static void begin(struct world *world, node_set voters)
{
    struct epochs *epochs = world->epochs;

    epochs->all = memory_realloc(epochs->all, (epochs->count + 1) * sizeof *epochs->all);
    epochs->all[epochs->count++] = (struct epoch){.voters = voters, .since_ns = world->now_ns};
}

void epochs_make(struct world *world)
{
    world->epochs = memory_zalloc(sizeof *world->epochs);
    begin(world, (1u << world->swarm.voters) - 1);
}

void epochs_free(struct world *world)
{
    free(world->epochs->all);
    free(world->epochs);
}

struct paxos_members epochs_initial_members(const struct world *world)
{
    struct paxos_members initial_members = {.epoch = 1};

    while (initial_members.count < world->swarm.voters) {
        initial_members.node[initial_members.count] = initial_members.count + 1;
        initial_members.count++;
    }
    return initial_members;
}

static bool follows_from_its_state(const struct epochs *epochs, const struct entry *entry,
                                   node_set voters)
{
    for (size_t i = 0; i < epochs->proposed && i < PROPOSALS_MAX; i++) {
        const struct proposal *proposal = &epochs->proposals[i];
        if (proposal->epoch == entry->epoch && proposal->slot + 1 == entry->slot &&
            proposal->voters == voters)
            return true;
    }
    return false;
}

static void check_departed(struct world *world, node_set voters)
{
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        if ((voters >> i & 1) != 0 && world->nodes[i].wiped)
            world_fail(world, SIM_CORRECTNESS, "wiped",
                       "node %zu becomes a voter, but has left the cluster", i + 1);
    }
}

void epochs_decided(struct world *world, const struct entry *entry)
{
    struct epochs *epochs = world->epochs;
    struct paxos_members members;

    if (entry->epoch != epochs->count)
        world_fail(world, SIM_CORRECTNESS, "epoch",
                   "slot %" PRIu64 " of epoch %" PRIu64 " is decided in epoch %zu", entry->slot,
                   entry->epoch, epochs->count);
    if (entry->type != ENTRY_MEMBERS)
        return;
    ASSERT(paxos_members_read(entry->value->data, entry->value->length, &members));
    check_departed(world, set_of(&members));
    if (!follows_from_its_state(epochs, entry, set_of(&members)))
        world_fail(world, SIM_CORRECTNESS, "epoch",
                   "the voters in slot %" PRIu64 " do not follow from the state before it",
                   entry->slot);
    epochs->all[epochs->count - 1].last = entry->slot;
    begin(world, set_of(&members));
    world_count(world, COUNT_EPOCHS);
}

// ---- Queries -----------------------------------------------------------------------------------

node_set epochs_voters(const struct world *world, uint64_t epoch)
{
    const struct epochs *epochs = world->epochs;

    return epoch >= 1 && epoch <= epochs->count ? epochs->all[epoch - 1].voters : 0;
}

bool epochs_votes(const struct world *world, uint64_t epoch, uint16_t node)
{
    return node > 0 && (epochs_voters(world, epoch) >> (node - 1) & 1) != 0;
}

paxos_slot epochs_last(const struct world *world, uint64_t epoch)
{
    const struct epochs *epochs = world->epochs;
    bool over = epoch >= 1 && epoch < epochs->count;

    return over ? epochs->all[epoch - 1].last : oracle_last(world);
}

bool epochs_may_end(const struct world *world, paxos_slot slot)
{
    const struct epochs *epochs = world->epochs;

    for (size_t i = 0; i < epochs->proposed && i < PROPOSALS_MAX; i++) {
        if (epochs->proposals[i].slot + 1 == slot)
            return true;
    }
    return false;
}

bool is_quorum(node_set of, node_set voters)
{
    return __builtin_popcount(of & voters) > __builtin_popcount(voters) / 2;
}

static uint64_t newest_entered(const struct world *world, node_set nodes)
{
    uint64_t newest = 1;

    for (size_t i = 0; i < world->swarm.nodes; i++) {
        if ((nodes >> i & 1) != 0 && world->nodes[i].shadow.epoch > newest)
            newest = world->nodes[i].shadow.epoch;
    }
    return newest;
}

bool epochs_can_continue(const struct world *world, node_set left)
{
    const struct epochs *epochs = world->epochs;
    uint64_t from = newest_entered(world, left);

    for (uint64_t epoch = from; epoch <= epochs->count; epoch++) {
        if (!is_quorum(left, epochs_voters(world, epoch)))
            return false;
    }
    for (size_t i = 0; i < epochs->proposed && i < PROPOSALS_MAX; i++) {
        const struct proposal *proposal = &epochs->proposals[i];
        bool open = proposal->epoch >= from && proposal->slot >= oracle_last(world);
        if (open && !is_quorum(left, proposal->voters))
            return false;
    }
    return true;
}

bool epochs_can_be_forged(const struct world *world, node_set forgetful)
{
    for (uint64_t epoch = 1; epoch <= world->epochs->count; epoch++) {
        if (is_quorum(forgetful, epochs_voters(world, epoch)))
            return true;
    }
    return false;
}

bool epochs_settled(const struct world *world)
{
    const struct epochs *epochs = world->epochs;

    return epochs->count == 1 || world->now_ns > epochs->all[epochs->count - 1].since_ns +
                                                     SETTLE_NS + world->swarm.strain_ns;
}

void epochs_check(const struct node *node)
{
    const struct paxos_members *members = &node->status.members;

    if (set_of(members) != epochs_voters(node->world, members->epoch))
        world_fail(node->world, SIM_CORRECTNESS, "epoch",
                   "node %u has %x as the voters of epoch %" PRIu64 ", but they are %x", node->id,
                   set_of(members), members->epoch, epochs_voters(node->world, members->epoch));
}

// ---- Changing the voters -----------------------------------------------------------------------

static void change_later(struct world *world, uint64_t delay_ns, uint64_t tries)
{
    world_schedule(world, delay_ns,
                   (struct event){.kind = EVENT_CHANGE, .node = NODE_NONE, .a = tries});
}

// Adds or removes one voter, or picks a whole new set. Omits nodes with a damaged disk.
static struct paxos_members draw_voters(struct world *world, node_set present)
{
    struct choice_stream *choices = &world->choices;
    uint32_t nodes = (uint32_t)world->swarm.nodes;
    node_set set = choose(choices, 3) == 2 ? choose(choices, 1u << nodes)
                                           : present ^ 1u << choose(choices, nodes);
    struct paxos_members members = {0};

    for (size_t i = 0; i < nodes && members.count < PAXOS_VOTERS_MAX; i++) {
        if ((set >> i & 1) != 0 && !world->nodes[i].damaged)
            members.node[members.count++] = (uint16_t)(i + 1);
    }
    return members;
}

bool epochs_end(struct node *node, uint64_t epoch, const struct paxos_change *change)
{
    struct epochs *epochs = node->world->epochs;
    node_set voters = set_of(&change->members);
    bool taken = replica_change_members(node->replica, change, node_time(node));

    if (taken) {
        epochs->proposals[epochs->proposed++ % PROPOSALS_MAX] =
            (struct proposal){.epoch = epoch, .slot = change->slot, .voters = voters};
        world_log(node->world, node, "ends epoch %" PRIu64 ": voters %x", epoch, voters);
    }
    node_stepped(node);
    return taken;
}

static bool change(struct node *node)
{
    struct view *view;

    ASSERT(view_open(node->state, &view) == ERROR_OK);
    const struct state_position *position = view_position(view);
    uint64_t epoch = position->members.epoch;
    struct paxos_change change = {.slot = position->applied,
                                  .members = draw_voters(node->world, set_of(&position->members))};
    view_close(view);
    return change.members.count > 0 && epochs_end(node, epoch, &change);
}

static void set_spares(struct node *node, node_set others)
{
    struct paxos_spares spares = {0};

    if (!node->up || node->paused_until_ns > node->world->now_ns)
        return;
    for (size_t i = 0; i < node->world->swarm.nodes; i++) {
        if ((others >> i & 1) != 0)
            spares.node[spares.count++] = (uint16_t)(i + 1);
    }
    replica_set_spares(node->replica, &spares, node_time(node));
    node_stepped(node);
}

void epochs_heal(struct world *world)
{
    for (size_t i = 0; i < world->swarm.nodes; i++)
        set_spares(&world->nodes[i], UINT32_MAX);
}

// Sometimes gives one node a random set of spares, because nodes learn at different times that a
// spare has joined or left.
static void vary_spares(struct world *world)
{
    struct choice_stream *choices = &world->choices;

    if (world->mode != MODE_QUIET && choose(choices, 8) == 7)
        set_spares(&world->nodes[choose(choices, (uint32_t)world->swarm.nodes)],
                   choose(choices, 1u << world->swarm.nodes));
}

void epochs_on_change(struct world *world, struct event *event)
{
    struct node *node = faults_leader(world);
    bool changed = false;

    if (world->healing)
        return;
    vary_spares(world);
    if (node->up && node->paused_until_ns <= world->now_ns && node->status.serving)
        changed = change(node);
    if (changed || event->a == 0)
        change_later(world, choose_delay(&world->choices, world->swarm.change_ns), TRIES);
    else
        change_later(world, choose_delay(&world->choices, 5 * MILLISECOND_NS), event->a - 1);
}
