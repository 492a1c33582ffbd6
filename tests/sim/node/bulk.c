// SPDX-License-Identifier: Apache-2.0
// Simulates the maintenance thread (server/catchup/maintenance.c): spare segments, checkpoints and
// trimming.
#include <inttypes.h>
#include <stdlib.h>

#include "base/memory.h"
#include "server/room/fullness.h"
#include "storage/durable/journal_read.h"
#include "tests/sim/node/node.h"
#include "tests/sim/network.h"
#include "tests/sim/checks/oracle.h"

enum { SPARES = 1 };

#define LOOK_NS (50 * MILLISECOND_NS)

static void look_later(struct node *node)
{
    world_schedule(node->world, LOOK_NS,
                   (struct event){.kind = EVENT_BULK, .node = node->index, .run = node->run});
}

void bulk_start(struct node *node)
{
    node->room = (struct room){.command_bytes = UINT64_MAX};
    look_later(node);
}

static bool keep_going(void *context, uint64_t bytes)
{
    (void)context;
    (void)bytes;
    return true;
}

static enum error trim(struct node *node)
{
    paxos_slot slots[RETAINED_MAX];

    retention_slots(&node->retention, slots);
    enum error error = checkpoint_prune(node->disk, slots, RETAINED_MAX);
    if (error == ERROR_OK)
        error = journal_trim(node->journal, node->retention.older);
    return error;
}

// With `again`, writes a checkpoint even if nothing was executed since the newest one.
static enum error write_checkpoint(struct node *node, bool again)
{
    paxos_slot newest = node->retention.newest.position.applied;
    struct checkpoint_info info;
    struct view *view;

    if (!room_fits_checkpoint(&node->room))
        return ERROR_OK;
    enum error error = view_open(node->state, &view);
    if (error != ERROR_OK)
        return error;
    if (view_position(view)->applied + again <= newest) {
        view_close(view);
        return ERROR_OK;
    }
    error = checkpoint_write(node->disk, &node->identity, view, keep_going, NULL, &info);
    view_close(view);
    if (error == ERROR_DISK_FULL)
        return ERROR_OK;
    if (error != ERROR_OK)
        return error;
    world_count(node->world, COUNT_CHECKPOINTS);
    if (info.position.applied > newest)
        retention_written(&node->retention, &info);
    return trim(node);
}

static enum error renew(struct node *node)
{
    paxos_slot slot = node->renewed, newest = node->retention.newest.position.applied;
    struct checkpoint_info info;
    struct failure failure;

    node->renewed = 0;
    if (slot == 0 || (slot <= newest && checkpoint_verify(node->disk, &node->identity, newest, NULL,
                                                          NULL, &info, &failure) == ERROR_OK))
        return ERROR_OK;
    return write_checkpoint(node, true);
}

static void check_skipped_segment(struct node *node)
{
    enum error error = journal_check_skipped(node->journal);

    if (error != ERROR_MISSING)
        world_count(node->world, COUNT_SKIPPED);
    if (error != ERROR_CORRUPT)
        return;
    if (!node->damaged)
        world_fail(node->world, SIM_CORRECTNESS, "skipped",
                   "node %u reports damage in a segment that has none", node->id);
    node->renewed = node->retention.newest.position.applied + 1;
}

enum error bulk_installed(struct node *node, const struct checkpoint_info *info)
{
    retention_installed(&node->retention, info);
    return trim(node);
}

void bulk_force_catch_up(struct node *node)
{
    enum { BACK = 3 };
    struct world *world = node->world;
    uint16_t giver = (uint16_t)choose(&world->choices, (uint32_t)world->swarm.nodes);

    for (size_t i = 0; i < world->swarm.nodes; i++) {
        if (world->nodes[giver].status.applied < world->nodes[i].status.applied)
            giver = (uint16_t)i;
    }
    if (giver == node->index || !world->nodes[giver].up)
        return;
    paxos_slot from = node->status.decided + 1;
    uint32_t back = choose(&world->choices, BACK);
    world_count(world, COUNT_FORCED_CATCH_UPS);
    catchup_force(&world->nodes[giver], node->id, from > back ? from - back : 1);
}

// Sometimes makes a peer send decided entries that this node did not request. That is more likely
// if the node's log contradicts the decided log, or its promise is lower than another node's.
static void maybe_force_catch_up(struct node *node)
{
    enum { SELDOM = 20 };
    struct world *world = node->world;

    if (world->healing || !choose_chance(&world->choices, world->swarm.forced_catch_ups))
        return;
    const struct node *other = &world->nodes[choose(&world->choices, (uint32_t)world->swarm.nodes)];
    if (oracle_contradicts(node) || choose(&world->choices, SELDOM) == SELDOM - 1 ||
        ballot_compare(node->status.ballot, other->status.ballot) < 0)
        bulk_force_catch_up(node);
}

// The disk can still fill up between two checks. The database is in memory, and a simulated disk
// that fills has less room than a segment, so only the reserve and the checkpoint count.
static void measure_room(struct node *node)
{
    struct room_facts facts = {
        .reserve = node->world->swarm.reserve,
        .usage.znode_bytes = node->retention.newest.position.data_bytes,
        .database = {.map_free_bytes = UINT32_MAX, .disk_free_bytes = UINT32_MAX}};

    if (node->disk->operations->free_bytes(node->disk, "", &facts.disk_free) != ERROR_OK)
        return;
    facts.journal_free = facts.disk_free;
    node->room = room_judge(&facts, &node->room);
}

// Reads the room of the other voters without the delay of reports.
static void watch_space(struct node *node)
{
    struct world *world = node->world;
    const struct paxos_members *voters = &node->status.members;
    struct voter_room heard[NODES_MAX];
    size_t count = 0, with_room = 0;

    if (world->swarm.reserve == 0)
        return;
    measure_room(node);
    for (const struct node *peer = world->nodes; peer < world->nodes + world->swarm.nodes; peer++) {
        if (!peer->up || !paxos_members_contain(voters, peer->id) ||
            (peer != node && !network_passes(world, peer->index, node->index)))
            continue;
        heard[count++] = (struct voter_room){
            .node = peer->id, .full = peer->room.full, .command_bytes = peer->room.command_bytes};
        with_room += !peer->room.full;
    }
    struct fullness fullness = fullness_judge(heard, count, voters->count);
    if (with_room > voters->count / 2u && (fullness.full_node != 0 || fullness.bulk_bytes == 0))
        world_fail(world, SIM_CORRECTNESS, "room",
                   "node %u holds writes back although a quorum has room", node->id);
    replica_set_room(node->replica, fullness.full_node != 0, fullness.bulk_bytes);
}

void bulk_on_check(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];
    enum error error = journal_make_spares(node->journal, SPARES);

    if (error == ERROR_DISK_FULL)
        error = ERROR_OK;
    if (error == ERROR_OK && choose_chance(choices_of(world), world->swarm.checkpoints))
        error = write_checkpoint(node, false);
    if (error == ERROR_OK)
        check_skipped_segment(node);
    if (error == ERROR_OK)
        error = renew(node);
    if (error != ERROR_OK)
        node_fatal(node, error);
    else
        look_later(node);
    if (error == ERROR_OK)
        catchup_tick(node);
    if (error == ERROR_OK)
        watch_space(node);
    if (error == ERROR_OK)
        maybe_force_catch_up(node);
}
