// SPDX-License-Identifier: Apache-2.0
// Both releases run the same code. The old one knows only the first format: it never switches,
// refuses peers that have switched, and ends when it meets a later format. The new one has frozen
// one of the later formats, and its leader switches by the daemon's rules, as in
// server/node/node_upgrade.c.
//
// The scenario depends only on the seed's number, so it consumes no choices.
#include "tests/sim/releases.h"

#include "base/assert.h"
#include "edge/upgrade.h"
#include "storage/state/members.h"
#include "tests/sim/network.h"

enum {
    // Scenario 0: all nodes start with the new release; 1 to 3: all are upgraded after so many
    // quarters of the fault phase; 4: some never are. In every scenario, a node that restarts in
    // the first format may be downgraded briefly.
    SCENARIOS = 5,
    NEVER = 4,
    WAY_BACK_MS = 100,
    DOWNGRADE_MS = 150, // how long a late downgrade lasts
};

static uint64_t scenario_of(const struct world *world)
{
    return world->seed % SCENARIOS;
}

// Returns whether an operator requests the switch. Otherwise the cluster waits for the timers and
// for all members.
static bool operator_asks(const struct world *world)
{
    return scenario_of(world) != NEVER && world->seed / SCENARIOS % 4 != 0;
}

// Returns the format of the new release.
static uint32_t new_format(const struct world *world)
{
    return FORMAT_NEWEST - (uint32_t)(world->seed / SCENARIOS / 4 % (FORMAT_NEWEST - FORMAT_FIRST));
}

bool releases_reach(const struct world *world, uint32_t format)
{
    return scenario_of(world) != NEVER && new_format(world) >= format;
}

static uint32_t newest_of(const struct node *node)
{
    // Healing upgrades the nodes that a switch has locked out.
    if (node->world->healing && node->world->switches)
        return new_format(node->world);
    return node->world->now_ns < node->old_until_ns ? FORMAT_FIRST : new_format(node->world);
}

bool releases_knows(const struct node *node, uint32_t format)
{
    return format <= newest_of(node);
}

// An old node is upgraded without a restart, because the other faults cause enough restarts.
void releases_start(struct node *node, uint32_t format)
{
    const struct world *world = node->world;
    const uint64_t drawn[] = {world->seed, node->id, node->run};
    uint64_t dice = hash64(drawn, sizeof drawn, 0) % 6;
    uint64_t scenario = scenario_of(world);
    uint64_t upgraded_ns = scenario == NEVER ? UINT64_MAX : world->swarm.faults_ns / 4 * scenario;

    node->started_ns = world->now_ns;
    node->old_until_ns = 0;
    if (format > FORMAT_FIRST) // the old release would refuse to start
        return;
    if (world->now_ns < upgraded_ns && (dice < 3 || node->id == 1))
        node->old_until_ns = upgraded_ns;
    else if (node->run > 1 && dice == 0)
        node->old_until_ns = world->now_ns + DOWNGRADE_MS * MILLISECOND_NS;
}

// ---- The switch ---------------------------------------------------------------------------------

static void see_member(const struct node *leader, const struct node *other,
                       struct node_status *status)
{
    const struct world *world = leader->world;
    uint64_t uptime_ms = (world->now_ns - other->started_ns) / MILLISECOND_NS;
    bool heard = other == leader || (other->up && !other->disk_replaced &&
                                     network_passes(leader->world, other->index, leader->index));

    status->members[status->member_count++] = (struct member_status){
        .id = other->id,
        .spare = !paxos_members_contain(&leader->status.members, other->id),
        .silent_ms = !heard,
        .likeness = LIKENESS_SAME,
        .release = {.newest = newest_of(other),
                    .frozen = newest_of(other),
                    .way_back_ms = uptime_ms < WAY_BACK_MS ? WAY_BACK_MS - uptime_ms : 0}};
}

static void see(struct node *leader, struct node_status *status)
{
    const struct world *world = leader->world;
    struct members members;
    struct view *view;

    ASSERT(view_open(leader->state, &view) == ERROR_OK);
    ASSERT(view_members(view, &members) == ERROR_OK);
    *status = (struct node_status){.node = leader->id,
                                   .format = replica_format(leader->replica),
                                   .zxid = view_position(view)->zxid};
    view_close(view);
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        if (members.count == 0 || members_find(&members, world->nodes[i].id) != NULL)
            see_member(leader, &world->nodes[i], status);
    }
}

static bool is_due(const struct world *world, const struct node_status *status)
{
    struct format_request wish = {.format = new_format(world)};
    char why[UPGRADE_DETAIL_MAX];
    struct upgrade upgrade;

    // A node that starts late with the old release would be locked out, which is a fault.
    for (size_t i = 0; i < status->member_count && world->mode != MODE_QUIET; i++)
        wish.without[wish.without_count++] = status->members[i].id;
    if (operator_asks(world))
        return upgrade_is_possible(status, &wish, why);
    upgrade_describe(status, wish.format, &upgrade);
    return upgrade.state == UPGRADE_SCHEDULED && upgrade.switch_in_ms == 0;
}

// No member may be locked out, unless it is silent and the operator has accepted that.
static void check_switch(struct node *leader, const struct node_status *status)
{
    struct world *world = leader->world;

    for (size_t i = 0; i < status->member_count; i++) {
        const struct member_status *member = &status->members[i];
        bool silent = member->silent_ms != 0;
        if (silent ? !operator_asks(world) : member->release.newest < new_format(world))
            world_fail(world, SIM_CORRECTNESS, "switch", "node %u switches although node %u is %s",
                       leader->id, member->id, silent ? "silent" : "old");
    }
}

void releases_tick(struct node *node)
{
    struct node_status status;

    if (!node->status.serving || replica_format(node->replica) >= newest_of(node))
        return;
    see(node, &status);
    if (!is_due(node->world, &status))
        return;
    check_switch(node, &status);
    node->world->switches = true;
    world_log(node->world, node, "switches to format %u", newest_of(node));
    replica_switch_format(node->replica, newest_of(node), node_time(node));
}

void releases_executed(struct node *node, uint32_t before, uint32_t after)
{
    if (after < before || (after > before && !node->world->switches))
        world_fail(node->world, SIM_CORRECTNESS, "format", "node %u goes from format %u to %u",
                   node->id, before, after);
    if (after > before)
        world_count(node->world, COUNT_SWITCHED);
    if (newest_of(node) == FORMAT_FIRST)
        world_count(node->world, COUNT_OLD_ENTRIES);
}

// ---- Connections --------------------------------------------------------------------------------

struct release_hello releases_hello(const struct node *node)
{
    uint32_t format = node->replica != NULL ? replica_format(node->replica) : FORMAT_FIRST;

    return (struct release_hello){.format = format, .newest = newest_of(node)};
}

bool releases_meet(struct node *receiver, struct release_hello theirs)
{
    struct release_hello own = releases_hello(receiver);

    if (theirs.newest >= own.format && own.newest >= theirs.format)
        return true;
    if (!receiver->world->switches)
        world_fail(receiver->world, SIM_CORRECTNESS, "introductions",
                   "node %u and another refuse each other's format before the switch",
                   receiver->id);
    world_count(receiver->world, COUNT_REFUSED_RELEASES);
    return false;
}
