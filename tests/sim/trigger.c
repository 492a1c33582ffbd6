// SPDX-License-Identifier: Apache-2.0
// A trigger fires inside a step of the driver, which must not be destroyed there. An action that
// ends or disturbs a node is therefore scheduled as an event with no delay. A sender that must die
// first sends nothing until that event.
#include "tests/sim/trigger.h"

#include "tests/sim/epochs.h"
#include "tests/sim/faults.h"
#include "tests/sim/network.h"

enum { SKIP_MAX = 4 };

// An extra message type: any message that carries, accepts or decides the last entry of an epoch.
enum { ANY_EPOCH_END = MESSAGE_TYPE_COUNT };

#define HANG_NS (500 * MILLISECOND_NS) // mean duration of a hang or stall

// Returns the end time of a disturbance. Some are short, and some outlast an election.
static uint64_t draw_until(struct world *world)
{
    static const uint64_t means_ns[] = {2 * MILLISECOND_NS, 20 * MILLISECOND_NS, HANG_NS, HANG_NS};

    return world->now_ns + choose_delay(&world->choices, means_ns[choose(&world->choices, 4)]);
}

static uint8_t draw_type(struct world *world)
{
    static const uint8_t elections[] = {
        MESSAGE_HEARTBEAT_REPLY, MESSAGE_PREPARE,        MESSAGE_PROMISE, MESSAGE_FETCH,
        MESSAGE_ENTRIES,         MESSAGE_ACCEPT_SYNC,    MESSAGE_ACCEPT,  MESSAGE_ACCEPTED,
        MESSAGE_TRANSFER,        MESSAGE_HEARTBEAT_REPLY};
    static const uint8_t learning[] = {MESSAGE_ACCEPT, MESSAGE_PREPARE, MESSAGE_ACCEPT_SYNC,
                                       MESSAGE_LEARN, MESSAGE_PREPARE_REQUEST};
    struct choice_stream *choices = &world->choices;

    if (world->swarm.theme == THEME_ELECTIONS)
        return elections[choose(choices, sizeof elections)];
    if (world->swarm.theme == THEME_LEARNING)
        return learning[choose(choices, sizeof learning)];
    if (world->swarm.theme == THEME_MEMBERS)
        return ANY_EPOCH_END;
    return (uint8_t)(1 + choose(choices, ANY_EPOCH_END));
}

static struct trigger draw(struct world *world)
{
    struct choice_stream *choices = &world->choices;

    struct trigger trigger = {.type = draw_type(world),
                              .action = (uint8_t)choose(choices, TRIGGER_COUNT),
                              .skip = choose(choices, SKIP_MAX)};

    if (trigger.type == MESSAGE_PREPARE && choose(choices, 2) == 1)
        trigger.action = TRIGGER_CUT_OFF;
    return trigger;
}

void trigger_draw(struct world *world)
{
    if (choose(&world->choices, 2) == 0)
        return;
    world->swarm.final_trigger = draw(world);
    world->swarm.final_trigger.skip = 0;
}

void trigger_set(struct world *world)
{
    struct trigger *trigger = &world->triggers[choose(&world->choices, TRIGGERS_MAX)];

    *trigger = draw(world);
    world_count(world, COUNT_TRIGGERS);
}

// ---- Firing ------------------------------------------------------------------------------------

static enum send_fate fire(struct world *world, enum trigger_action action, struct node *node,
                           uint16_t to)
{
    uint64_t until_ns = draw_until(world);

    world_log(world, node, "trigger: %s", trigger_name(action));
    world_count(world, COUNT_FIRED);
    switch (action) {
    case TRIGGER_LOSE:
        return FATE_LOST;
    case TRIGGER_STALL:
        network_stall(world, node->index, (uint16_t)(to - 1), until_ns);
        return FATE_SENT;
    case TRIGGER_HOLD:
        network_repeat(world, node->index, (uint16_t)(to - 1), until_ns, true);
        return FATE_SENT;
    case TRIGGER_REPEAT:
        network_repeat(world, node->index, (uint16_t)(to - 1), until_ns, false);
        return FATE_SENT;
    default:
        world_schedule(world, 0,
                       (struct event){.kind = EVENT_TRIGGER,
                                      .node = NODE_NONE,
                                      .a = action,
                                      .b = node->index | (uint64_t)to << 8});
    }
    if (action == TRIGGER_KILL_AFTER)
        return FATE_DIES_AFTER;
    return action == TRIGGER_KILL_BEFORE || action == TRIGGER_POWER_BEFORE ? FATE_DIES_BEFORE
                                                                           : FATE_SENT;
}

// Cuts the sender's links to the receiver and to a random subset of the other nodes.
static void cut_off(struct world *world, uint16_t sender, uint16_t receiver)
{
    for (uint16_t i = 0; i < world->swarm.nodes; i++) {
        if (i == sender || (i != receiver && choose(&world->choices, 3) != 2))
            continue;
        network_cut(world, sender, i, true);
        network_cut(world, i, sender, true);
    }
    faults_heal_later(world);
}

void trigger_on_fire(struct world *world, struct event *event)
{
    struct node *sender = &world->nodes[event->b & 0xff];
    struct node *receiver = &world->nodes[(event->b >> 8) - 1];
    uint64_t until_ns = draw_until(world);

    sender->silent = false;
    if (world->healing)
        return;
    switch ((enum trigger_action)event->a) {
    case TRIGGER_KILL_AFTER:
        if (choose(&world->choices, 2) == 1)
            receiver->stuck_until_ns = until_ns;
        faults_kill(sender);
        break;
    case TRIGGER_KILL_BEFORE:
    case TRIGGER_KILL_SENDER:
        faults_kill(sender);
        break;
    case TRIGGER_POWER_BEFORE:
    case TRIGGER_POWER_SENDER:
        faults_power(sender);
        break;
    case TRIGGER_KILL_RECEIVER:
        faults_kill(receiver);
        break;
    case TRIGGER_POWER_RECEIVER:
        faults_power(receiver);
        break;
    case TRIGGER_ISOLATE_SENDER:
        faults_isolate(world, sender->index, NODE_NONE);
        break;
    case TRIGGER_ISOLATE_PAIR:
        faults_isolate(world, sender->index, receiver->index);
        break;
    case TRIGGER_ISOLATE_RECEIVER:
        faults_isolate(world, receiver->index, NODE_NONE);
        break;
    case TRIGGER_CUT_OFF:
        cut_off(world, sender->index, receiver->index);
        break;
    case TRIGGER_HANG_SENDER:
        sender->stuck_until_ns = until_ns;
        break;
    case TRIGGER_HANG_RECEIVER:
        receiver->stuck_until_ns = until_ns;
        break;
    case TRIGGER_PAUSE_SENDER:
        node_pause(sender, until_ns);
        break;
    case TRIGGER_PAUSE_RECEIVER:
        node_pause(receiver, until_ns);
        break;
    case TRIGGER_CATCH_UP_SENDER:
        bulk_force_catch_up(sender);
        break;
    case TRIGGER_CATCH_UP_RECEIVER:
        bulk_force_catch_up(receiver);
        break;
    case TRIGGER_TRANSFER:
        faults_transfer(sender);
        break;
    case TRIGGER_LOSE:
    case TRIGGER_STALL:
    case TRIGGER_HOLD:
    case TRIGGER_REPEAT:
    case TRIGGER_COUNT:
        break;
    }
}

static bool concerns_epoch_end(const struct world *world, const struct paxos_message *message)
{
    for (uint32_t i = 0; i < message->entry_count; i++) {
        if (message->entries[i].type == ENTRY_MEMBERS)
            return true;
    }
    return epochs_may_end(world, message->last) || epochs_may_end(world, message->decided);
}

static bool waits_for(const struct world *world, const struct trigger *trigger,
                      const struct paxos_message *message)
{
    return trigger->type == ANY_EPOCH_END ? concerns_epoch_end(world, message)
                                          : trigger->type == message->type;
}

static enum send_fate final_trigger(struct world *world, struct node *node, uint16_t to)
{
    enum send_fate send_fate = fire(world, world->swarm.final_trigger.action, node, to);

    world->swarm.final_trigger.type = 0;
    world_schedule(world, 0, (struct event){.kind = EVENT_END_FAULTS, .node = NODE_NONE});
    return send_fate;
}

enum send_fate trigger_on_send(struct node *node, const struct paxos_message *message)
{
    struct world *world = node->world;

    if (world->healing)
        return FATE_SENT;
    if (world->now_ns > world->swarm.faults_ns / 2 &&
        waits_for(world, &world->swarm.final_trigger, message))
        return final_trigger(world, node, message->to);
    for (unsigned i = 0; i < TRIGGERS_MAX; i++) {
        struct trigger *trigger = &world->triggers[i];
        if (!waits_for(world, trigger, message))
            continue;
        if (trigger->skip > 0) {
            trigger->skip--;
            continue;
        }
        trigger->type = 0;
        return fire(world, trigger->action, node, message->to);
    }
    return FATE_SENT;
}

void trigger_on_end_faults(struct world *world, struct event *event)
{
    (void)event;
    world->end_faults = true;
}
