// SPDX-License-Identifier: Apache-2.0
// When faults happen, what they do, and how they end.
#include "tests/sim/faults.h"

#include "tests/sim/node/handshake.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "storage/state/session.h"
#include "tests/sim/trigger.h"
#include "tests/sim/epochs.h"
#include "tests/sim/network.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/clients/lock_client.h"
#include "tests/sim/clients/watcher.h"
#include "tests/sim/clients/workload.h"

void faults_start(struct world *world)
{
    const struct swarm *swarm = &world->swarm;

    if (swarm->fault_interval_ns > 0)
        world_schedule(world, choose_delay(&world->choices, swarm->fault_interval_ns),
                       (struct event){.kind = EVENT_FAULT, .node = NODE_NONE});
    if (swarm->change_ns > 0)
        world_schedule(
            world, choose_delay(&world->choices, swarm->change_ns),
            (struct event){.kind = swarm->uses_voter_rules ? EVENT_VOTER_RULES : EVENT_CHANGE,
                           .node = NODE_NONE});
    for (uint32_t i = 0; i < swarm->floods; i++)
        world_schedule(world, choose_between(&world->choices, 0, swarm->faults_ns),
                       (struct event){.kind = EVENT_FLOOD, .node = NODE_NONE});
    if (swarm->power_interval_ns > 0)
        world_schedule(world, choose_delay(&world->choices, swarm->power_interval_ns),
                       (struct event){.kind = EVENT_POWER, .node = NODE_NONE});
}

// ---- Single faults -----------------------------------------------------------------------------

static struct node *any_node(struct world *world)
{
    return &world->nodes[choose(&world->choices, (uint32_t)world->swarm.nodes)];
}

static void restart_soon(struct node *node)
{
    node_restart_later(node, MILLISECOND_NS +
                                 choose_delay(choices_of(node->world), 300 * MILLISECOND_NS));
}

static void cut_or_join(struct world *world, uint16_t a, uint16_t b, bool cut)
{
    network_cut(world, a, b, cut);
    network_cut(world, b, a, cut);
}

void faults_kill(struct node *node)
{
    node_kill(node);
    restart_soon(node);
}

void faults_power(struct node *node)
{
    node_power_loss(node);
    restart_soon(node);
}

void faults_heal_later(struct world *world)
{
    world_count(world, COUNT_PARTITIONS);
    world_schedule(world, choose_delay(&world->choices, SECOND_NS),
                   (struct event){.kind = EVENT_HEAL, .node = NODE_NONE});
}

void faults_isolate(struct world *world, uint16_t isolated, uint16_t but)
{
    for (uint16_t i = 0; i < world->swarm.nodes; i++) {
        if (i != but)
            cut_or_join(world, isolated, i, true);
    }
    faults_heal_later(world);
}

static void power_all(struct world *world, uint64_t mean_ns)
{
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        node_power_loss(&world->nodes[i]);
        node_restart_later(&world->nodes[i],
                           MILLISECOND_NS + choose_delay(&world->choices, mean_ns));
    }
}

static void fail_disk(struct world *world, struct node *node)
{
    world_count(world, COUNT_DISK_FAILURES);
    disk_fake_fail(node->disk, 1 + choose(&world->choices, 10), ERROR_IO, true);
}

// The space returns after a while: see faults_on_heal.
static void fill_disk(struct world *world, struct node *node)
{
    world_count(world, COUNT_DISK_FULL);
    disk_fake_set_free(node->disk, choose(&world->choices, 100000));
    world_schedule(world, choose_delay(&world->choices, SECOND_NS),
                   (struct event){.kind = EVENT_HEAL, .node = NODE_NONE, .a = node->index + 1u});
}

static node_set undamaged_nodes(const struct world *world)
{
    node_set set = 0;

    for (size_t i = 0; i < world->swarm.nodes; i++) {
        if (!world->nodes[i].damaged)
            set |= 1u << i;
    }
    return set;
}

static node_set replaced_disks(const struct world *world)
{
    node_set set = 0;

    for (size_t i = 0; i < world->swarm.nodes; i++) {
        if (world->nodes[i].disk_replaced)
            set |= 1u << i;
    }
    return set;
}

struct pick {
    struct world *world;
    const char *directory;
    char name[64];
    uint32_t seen;
};

static void pick_name(void *context, const char *name)
{
    struct pick *pick = context;

    pick->seen++;
    if (choose(&pick->world->choices, pick->seen) == 0)
        snprintf(pick->name, sizeof pick->name, "%s/%s", pick->directory, name);
}

// Flips a bit or makes a spot unreadable within the first 64 KiB of a file. Most of the rest is
// zero.
static void spoil(struct world *world, struct node *node, const char *name)
{
    uint32_t offset = choose(&world->choices, 64 << 10);
    struct buffer content = {0};

    disk_fake_read(node->disk, name, &content);
    if (offset < content.length) {
        node->damaged = true;
        world_count(world, COUNT_DAMAGE);
        if (choose(&world->choices, 2) == 0)
            disk_fake_flip(node->disk, name, offset, choose(&world->choices, 8));
        else
            disk_fake_spoil(node->disk, name, offset);
    }
    buffer_deinit(&content);
}

// Damages a file or replaces the disk, but only if the other nodes can continue without this one.
// In half of the cases the node keeps running, and notices the damage only when it reads the file
// again.
static void damage(struct world *world, struct node *node)
{
    struct pick pick = {.world = world,
                        .directory = choose(&world->choices, 3) == 0 ? "checkpoint" : "journal"};

    if (node->damaged || !epochs_can_continue(world, undamaged_nodes(world) & ~(1u << node->index)))
        return;
    if (node->disk->operations->list(node->disk, pick.directory, pick_name, &pick) != ERROR_OK ||
        pick.seen == 0)
        return;
    if (choose(&world->choices, 2) == 0) {
        spoil(world, node, pick.name);
        return;
    }
    node_kill(node);
    node_set replaced = replaced_disks(world) | 1u << node->index;
    if (!epochs_can_be_forged(world, replaced) &&
        choose_chance(&world->choices, world->swarm.disk_replacements)) {
        handshake_replace_disk(node);
        restart_soon(node);
        return;
    }
    spoil(world, node, pick.name);
    restart_soon(node);
}

void faults_wipe(struct node *node)
{
    struct world *world = node->world;

    if (node->damaged || !epochs_can_continue(world, undamaged_nodes(world) & ~(1u << node->index)))
        return;
    node_kill(node);
    node->wiped = node->damaged = node->halted = true;
    world_count(world, COUNT_WIPED);
}

// ---- Partitions --------------------------------------------------------------------------------

static bool linked(uint32_t shape, uint16_t a, uint16_t b, uint16_t special, uint16_t count,
                   uint32_t side)
{
    bool a_in = (side >> a & 1) != 0, b_in = (side >> b & 1) != 0;
    uint16_t distance = (uint16_t)((a + count - b) % count);

    switch (shape) {
    case 0: // isolate one node
        return a != special && b != special;
    case 1: // split into two sides
        return a_in == b_in;
    case 2: // bridge: two sides, and one node reaches both
        return a_in == b_in || a == special || b == special;
    case 3: // chain; with three or more nodes, the first is isolated
        return distance == 1 || (distance == count - 1 && a != 0 && b != 0);
    case 4: // star: one node reaches all, the others only that one
        return a == special || b == special;
    default: // ring of majorities: each node reaches its neighbours; up to five nodes reach all
        return distance <= count / 4 + 1 || distance >= count - count / 4 - 1;
    }
}

static void partition(struct world *world)
{
    enum { SHAPES = 8 };
    uint16_t count = (uint16_t)world->swarm.nodes;
    uint32_t shape = choose(&world->choices, SHAPES);
    uint16_t special = (uint16_t)choose(&world->choices, count);
    uint32_t side = choose(&world->choices, 1u << count);

    world_log(world, NULL, "partition shape=%u special=n%u side=%x", shape, special + 1, side);
    for (uint16_t a = 0; a < count; a++) {
        for (uint16_t b = 0; b < count; b++) {
            if (a == b)
                continue;
            if (shape == SHAPES - 1) // random directed links
                network_cut(world, a, b, choose(&world->choices, 3) == 2);
            else if (shape == SHAPES - 2) // one node cannot receive, or cannot send
                network_cut(world, a, b, (side & 1) != 0 ? a == special : b == special);
            else if (!linked(shape, a, b, special, count, side))
                cut_or_join(world, a, b, true);
        }
    }
    faults_heal_later(world);
}

void faults_on_heal(struct world *world, struct event *event)
{
    if (world->healing)
        return;
    if (event->a > 0) {
        disk_fake_set_free(world->nodes[event->a - 1].disk, (uint64_t)1 << 40);
        return;
    }
    bool ended = choose(&world->choices, 2) == 1;
    for (uint16_t i = 0; i < world->swarm.nodes * world->swarm.nodes; i++)
        network_heal(world, (uint16_t)(i / world->swarm.nodes), (uint16_t)(i % world->swarm.nodes),
                     ended);
}

// ---- The schedule ------------------------------------------------------------------------------

static enum fault_kind draw_kind(struct world *world)
{
    uint32_t sum = 0;

    for (unsigned i = 0; i < FAULT_COUNT; i++)
        sum += world->swarm.fault_weights[i];
    if (sum == 0)
        return FAULT_COUNT;
    uint32_t at = choose(&world->choices, sum);
    for (unsigned i = 0; i < FAULT_COUNT; i++) {
        if (at < world->swarm.fault_weights[i])
            return (enum fault_kind)i;
        at -= world->swarm.fault_weights[i];
    }
    UNREACHABLE();
}

static void pause_node(struct world *world, struct node *node)
{
    world_count(world, COUNT_PAUSES);
    node_pause(node, world->now_ns + choose_delay(&world->choices, SECOND_NS));
}

static void jump_clock(struct world *world, struct node *node)
{
    world_count(world, COUNT_CLOCK_JUMPS);
    node->wall_offset_ms = (int64_t)choose(&world->choices, 7200000) - 3600000;
}

// Resets all connections between two nodes, or ends a single one, possibly without notice.
static void reset_link(struct world *world, const struct node *node)
{
    const struct node *other = any_node(world);
    uint32_t channel = choose(&world->choices, 2 * PEER_CHANNELS);

    if (other == node)
        return;
    world_count(world, COUNT_RESETS);
    if (channel >= PEER_CHANNELS)
        network_reset(world, node->index, other->index);
    else
        network_end(world, node->index, other->index, (enum peer_channel)channel,
                    choose(&world->choices, 2) == 0);
}

// Lets heartbeats pass between this node and `others`, but blocks control or bulk traffic or both,
// as when a network drops large packets.
static void mute(struct world *world, const struct node *node, uint32_t others, uint32_t direction)
{
    static const uint8_t channels[] = {1 << PEER_BULK, 1 << PEER_CONTROL,
                                       1 << PEER_CONTROL | 1 << PEER_BULK};
    uint8_t muted = channels[choose(&world->choices, sizeof channels)];

    world_log(world, NULL, "n%u is mute: channels=%x others=%x", node->id, muted, others);
    for (uint16_t i = 0; i < world->swarm.nodes; i++) {
        if ((others >> i & 1) != 0 && direction != 1)
            network_mute(world, node->index, i, muted);
        if ((others >> i & 1) != 0 && direction != 2)
            network_mute(world, i, node->index, muted);
    }
}

struct node *faults_leader(struct world *world)
{
    struct node *node = any_node(world);

    if (choose(&world->choices, 4) == 3)
        return node;
    for (size_t i = 0; i < world->swarm.nodes && node->status.role != PAXOS_LEADER; i++)
        node = &world->nodes[(node->index + 1u) % world->swarm.nodes];
    return node;
}

void faults_transfer(struct node *node)
{
    if (!node->up)
        return;
    world_count(node->world, COUNT_TRANSFERS);
    if (choose(&node->world->choices, 2) == 1)
        replica_hand_over(node->replica, any_node(node->world)->identity.node, node_time(node));
    else
        replica_drain(node->replica, UINT64_MAX, node_time(node));
    node_stepped(node);
}

// Stalls some of the node's links in one direction.
static void stall_links(struct world *world, const struct node *node)
{
    uint64_t until_ns = world->now_ns + choose_delay(&world->choices, SECOND_NS / 2);
    bool out = choose(&world->choices, 2) == 0;
    uint32_t others = choose(&world->choices, 1u << world->swarm.nodes);

    for (uint16_t i = 0; i < world->swarm.nodes; i++) {
        if (i != node->index && (others >> i & 1) != 0)
            network_stall(world, out ? node->index : i, out ? i : node->index, until_ns);
    }
}

static void replay(struct world *world, const struct node *node)
{
    const struct node *deposed = node_deposed(world);

    network_replay(world, deposed != NULL ? deposed->index : node->index);
}

static void inject(struct world *world, enum fault_kind kind)
{
    struct node *node = any_node(world);

    switch (kind) {
    case FAULT_KILL:
        faults_kill(node);
        break;
    case FAULT_STOP:
        node_stop(node);
        break;
    case FAULT_POWER_ONE:
        faults_power(node);
        break;
    case FAULT_POWER_ALL:
        power_all(world, 100 * MILLISECOND_NS);
        break;
    case FAULT_PAUSE:
        pause_node(world, node);
        break;
    case FAULT_CLOCK:
        jump_clock(world, node);
        break;
    case FAULT_PARTITION:
        partition(world);
        break;
    case FAULT_RESET:
        reset_link(world, node);
        break;
    case FAULT_DISK_FAILS:
        fail_disk(world, node);
        break;
    case FAULT_DISK_FULL:
        fill_disk(world, node);
        break;
    case FAULT_DISK_STUCK:
        world_count(world, COUNT_SLOW_FLUSHES);
        node->stuck_until_ns = world->now_ns + choose_delay(&world->choices, 2 * SECOND_NS);
        break;
    case FAULT_DAMAGE:
        damage(world, node);
        break;
    case FAULT_TRANSFER:
        faults_transfer(faults_leader(world));
        break;
    case FAULT_APPLY_STUCK:
        world_count(world, COUNT_SLOW_APPLIES);
        node->apply_stuck_until_ns = world->now_ns + choose_delay(&world->choices, 2 * SECOND_NS);
        break;
    case FAULT_MUTE:
        mute(world, faults_leader(world), choose(&world->choices, 1u << world->swarm.nodes),
             choose(&world->choices, 3));
        faults_heal_later(world);
        break;
    case FAULT_STALL:
        stall_links(world, node);
        break;
    case FAULT_TRIGGER:
        trigger_set(world);
        break;
    case FAULT_REPLAY:
        replay(world, node);
        break;
    case FAULT_DEPOSE:
        faults_isolate(world, faults_leader(world)->index, NODE_NONE);
        break;
    case FAULT_COUNT:
        break;
    }
}

void faults_on_due(struct world *world, struct event *event)
{
    (void)event;
    if (world->healing)
        return;
    enum fault_kind kind = draw_kind(world);
    world_log(world, NULL, "fault %d", (int)kind);
    inject(world, kind);
    world_schedule(world, choose_delay(&world->choices, world->swarm.fault_interval_ns),
                   (struct event){.kind = EVENT_FAULT, .node = NODE_NONE});
}

void faults_on_power(struct world *world, struct event *event)
{
    (void)event;
    if (world->healing)
        return;
    power_all(world, MILLISECOND_NS);
    world_schedule(world,
                   MILLISECOND_NS + choose_delay(&world->choices, world->swarm.power_interval_ns),
                   (struct event){.kind = EVENT_POWER, .node = NODE_NONE});
}

// ---- Healing -----------------------------------------------------------------------------------

static void leave_out(const struct world *world, uint16_t node, node_set *healed_nodes)
{
    if (epochs_can_continue(world, *healed_nodes & ~(1u << node)))
        *healed_nodes &= ~(1u << node);
}

// Chooses the nodes to heal: all undamaged nodes, or with partial healing often little more than a
// quorum.
static void choose_healed_nodes(struct world *world)
{
    node_set healed_nodes = undamaged_nodes(world);

    if (world->partial_healing && choose(&world->choices, 4) != 0)
        leave_out(world, faults_leader(world)->index, &healed_nodes);
    for (uint32_t i = world->partial_healing ? choose(&world->choices, 60) : 0; i > 0; i--)
        leave_out(world, any_node(world)->index, &healed_nodes);
    world->healed_nodes = healed_nodes;
}

// A node that is not healed may stay broken permanently: its disk or its apply thread hangs, or its
// links pass only heartbeats.
static void break_permanently(struct world *world, struct node *node)
{
    uint64_t never_ns = UINT64_MAX / 2;

    if (choose(&world->choices, 3) == 2)
        node->stuck_until_ns = never_ns;
    if (choose(&world->choices, 3) == 2)
        node->apply_stuck_until_ns = never_ns;
    world_log(world, node, "stays broken: disk=%d apply=%d", node->stuck_until_ns == never_ns,
              node->apply_stuck_until_ns == never_ns);
    if (!world->must_converge && choose(&world->choices, 4) == 3)
        mute(world, node, world->healed_nodes, choose(&world->choices, 3));
}

// Repairs all links, or with partial healing those among the healed nodes. Their links to the other
// nodes then stay as they are (for example half-open), are chosen again at random, or are all cut.
static void heal_links(struct world *world)
{
    bool alone = world->partial_healing && world->must_converge;
    bool redraw = world->partial_healing && !alone && choose(&world->choices, 4) != 0;
    bool ended = choose(&world->choices, 2) == 1;

    for (uint16_t a = 0; a < world->swarm.nodes; a++) {
        for (uint16_t b = 0; b < world->swarm.nodes; b++) {
            size_t inside = (world->healed_nodes >> a & 1) + (world->healed_nodes >> b & 1);
            if (inside == 2 || !world->partial_healing)
                network_heal(world, a, b, ended);
            else if (inside == 1 && alone)
                network_cut(world, a, b, true);
            else if (redraw && a < b)
                cut_or_join(world, a, b, choose(&world->choices, 2) == 1);
        }
    }
}

static void heal_node(struct world *world, struct node *node)
{
    disk_fake_fail(node->disk, 0, ERROR_OK, false);
    disk_fake_set_free(node->disk, (uint64_t)1 << 40);
    if (world->mode != MODE_QUIET)
        node_resume(node); // new packets then overtake those that wait, which is a fault
    flush_unstick(node);
    apply_unstick(node);
    if (!node->up)
        node_restart_later(node, MILLISECOND_NS + choose(&world->choices, 1000) * MICROSECOND_NS);
}

void faults_end(struct world *world, bool partial_healing)
{
    world->healing = true;
    world->partial_healing = partial_healing;
    choose_healed_nodes(world);
    world->must_converge = !partial_healing || choose(&world->choices, 2) == 0;
    world->only_reads = !world->must_converge && choose(&world->choices, 8) == 7;
    world_log(world, NULL, "healing: nodes=%x", world->healed_nodes);
    heal_links(world);
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        if ((world->healed_nodes >> i & 1) != 0)
            heal_node(world, &world->nodes[i]);
        else if (!partial_healing)
            node_resume(&world->nodes[i]); // it can lead, and gets no spares while it is paused
        else if (world->nodes[i].up)
            break_permanently(world, &world->nodes[i]);
    }
    epochs_heal(world);
    watchers_heal(world);
    lock_clients_heal(world);
}

// A damaged node is not healed, so its disk can stay full while it leads. If it cannot read its
// journal, a lagging follower needs a new checkpoint, and waits until an operator adds space.
void faults_give_damaged_leader_space(struct world *world)
{
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        struct node *node = &world->nodes[i];
        if (node->damaged && node->up && node->status.role == PAXOS_LEADER)
            disk_fake_set_free(node->disk, (uint64_t)1 << 40);
    }
}
