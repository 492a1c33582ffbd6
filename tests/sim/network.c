// SPDX-License-Identifier: Apache-2.0
// A connection belongs to two processes, so each packet carries the run numbers of both ends. A
// packet from or to an earlier run is dropped as soon as a real transport could know. As in
// paxos/net, a node sends over three connections that it dialled, which end, queue and fail
// independently.
#include "tests/sim/network.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "server/replication/forward.h"
#include "tests/sim/node/node_sessions.h"
#include "tests/sim/node/handshake.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/distance.h"
#include "tests/sim/releases.h"
#include "tests/sim/uplink.h"

struct packet {
    uint16_t from; // node index
    uint16_t to;
    uint32_t from_run;
    uint32_t to_run;
    enum peer_channel channel;
    uint32_t connection; // number of the connection that carries it
    struct node_met peer;
    struct release_hello release;
    bool disk_replaced; // the sender's disk was replaced
    bool arrived;       // a replay of a delivered packet: it passes cut links
    size_t length;
    uint8_t bytes[];
};

enum {
    REMEMBERED = 2, // packets per link and message type
    TYPES = MESSAGE_TYPE_COUNT,
};

// The last packets of each type that arrived over a link, for replays.
struct memory {
    struct packet *packets[TYPES][REMEMBERED];
};

struct network {
    struct memory memories[NODES_MAX][NODES_MAX]; // [receiver][sender]
    struct uplinks *uplinks;
    uint8_t cut[NODES_MAX][NODES_MAX];                         // bit set of the cut channels
    uint32_t connections[NODES_MAX][NODES_MAX][PEER_CHANNELS]; // number of the current connection
    uint32_t known_run[NODES_MAX][NODES_MAX];              // [receiver][sender]: newest run seen
    uint64_t last_ns[NODES_MAX][NODES_MAX][PEER_CHANNELS]; // arrival time of the last packet
    uint64_t stall_ns[NODES_MAX][NODES_MAX];               // no packet arrives before this time
    uint64_t repeat_ns[NODES_MAX][NODES_MAX]; // when to repeat the next packet; 0: never
    bool instead[NODES_MAX][NODES_MAX];       // deliver it only then
};

void network_make(struct world *world)
{
    world->network = memory_zalloc(sizeof *world->network);
    world->network->uplinks = uplinks_new();
}

struct uplinks *network_uplinks(const struct world *world)
{
    return world->network->uplinks;
}

uint64_t network_connection(const struct world *world, uint16_t from, uint16_t to,
                            enum peer_channel channel)
{
    const struct node *peer = &world->nodes[to];

    return peer->up ? (uint64_t)peer->run << 32 | world->network->connections[from][to][channel]
                    : 0;
}

void network_free(struct world *world)
{
    for (size_t i = 0; i < NODES_MAX * NODES_MAX * TYPES * REMEMBERED; i++)
        free((&world->network->memories[0][0].packets[0][0])[i]);
    uplinks_free(world->network->uplinks);
    free(world->network);
}

static uint64_t delay_of(struct world *world, uint16_t from, uint16_t to)
{
    uint64_t delay_ns = world->swarm.delay_least_ns;
    uint64_t longest_ns = world->swarm.heartbeat_us * MICROSECOND_NS / 4;

    delay_ns += choose_delay(&world->choices, world->swarm.delay_ns);
    if ((world->mode == MODE_QUIET || world->healing) && delay_ns > longest_ns)
        delay_ns = longest_ns; // so that no delay looks like a failure
    return delay_ns + distance_delay_ns(world, from, to);
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

// Returns the arrival time. Packets of a connection stay in order unless the seed reorders them.
static uint64_t arrival_ns(struct world *world, const struct packet *packet, uint64_t left_ns)
{
    struct network *network = world->network;
    uint64_t *last_ns = &network->last_ns[packet->from][packet->to][packet->channel];
    uint64_t stall_ns = world->healing ? 0 : network->stall_ns[packet->from][packet->to];
    uint64_t at_ns = larger(left_ns + delay_of(world, packet->from, packet->to), stall_ns);

    if (!world->swarm.reorders)
        at_ns = *last_ns = larger(*last_ns, at_ns);
    return at_ns;
}

static void dispatch(struct world *world, const struct packet *packet, uint64_t at_ns)
{
    size_t size = sizeof *packet + packet->length;
    struct packet *copy = memory_copy(packet, size);

    if (!world->healing && packet->length > 0 &&
        choose_chance(&world->choices, world->swarm.corruption)) {
        uint32_t at = choose(&world->choices, (uint32_t)packet->length);
        copy->bytes[at] = (uint8_t)(copy->bytes[at] ^ (1u << choose(&world->choices, 8)));
        world_count(world, COUNT_CORRUPTED);
    }
    world_schedule(
        world, at_ns - world->now_ns,
        (struct event){
            .kind = EVENT_DELIVER, .node = packet->to, .run = packet->to_run, .data = copy});
}

// Duplicates the packet if network_repeat asked for it, or by chance: soon or much later.
static void repeat(struct world *world, const struct packet *packet)
{
    uint64_t *repeat_ns = &world->network->repeat_ns[packet->from][packet->to];
    uint64_t at_ns = 0;

    if (*repeat_ns > world->now_ns)
        at_ns = *repeat_ns;
    *repeat_ns = 0;
    if (at_ns == 0 && !world->healing && choose_chance(&world->choices, world->swarm.duplicates)) {
        at_ns = arrival_ns(world, packet, world->now_ns);
        if (choose_chance(&world->choices, world->swarm.late_duplicates))
            at_ns += choose_delay(&world->choices, SECOND_NS);
    }
    if (at_ns == 0)
        return;
    world_count(world, COUNT_DUPLICATED);
    dispatch(world, packet, at_ns);
}

void network_depart(struct world *world, struct packet *packet, uint64_t left_ns)
{
    bool *instead = &world->network->instead[packet->from][packet->to];

    if (!*instead)
        dispatch(world, packet, arrival_ns(world, packet, left_ns));
    *instead = false;
    repeat(world, packet);
    free(packet);
}

static bool is_cut(const struct network *network, uint16_t from, uint16_t to,
                   enum peer_channel channel)
{
    return (network->cut[from][to] >> channel & 1) != 0;
}

static struct packet *wrap(const struct world *world, uint16_t from, uint16_t to,
                           enum peer_channel channel, const void *data, size_t length)
{
    struct packet *packet = memory_alloc(sizeof *packet + length);

    *packet = (struct packet){.from = from,
                              .to = to,
                              .from_run = world->nodes[from].run,
                              .to_run = world->nodes[to].run,
                              .channel = channel,
                              .connection = world->network->connections[from][to][channel],
                              .peer = handshake_of(&world->nodes[from]),
                              .release = releases_hello(&world->nodes[from]),
                              .disk_replaced = world->nodes[from].disk_replaced,
                              .length = length};
    memcpy(packet->bytes, data, length);
    return packet;
}

void network_send(struct world *world, uint16_t from, uint16_t to, enum peer_channel channel,
                  const void *data, size_t length)
{
    from--;
    to--;
    world_note(world, data, length);
    world_count(world, COUNT_SENT);
    if (is_cut(world->network, from, to, channel) || !world->nodes[to].up ||
        (!world->healing && choose_chance(&world->choices, world->swarm.loss))) {
        world_count(world, COUNT_LOST);
        return;
    }
    struct packet *packet = wrap(world, from, to, channel, data, length);
    if (world->swarm.uplink_bytes_per_ms == 0 || channel == PEER_HEARTBEAT) {
        network_depart(world, packet, world->now_ns);
    } else if (!uplink_send(world, from, to, channel, packet, length)) {
        world_count(world, COUNT_CROWDED_OUT);
        free(packet);
        return;
    }
    if (channel != PEER_HEARTBEAT)
        world->nodes[from].handed[to] += length;
}

static uint8_t type_of(const struct packet *packet)
{
    if (packet->length < 2 || packet->bytes[0] != FRAME_PAXOS || packet->bytes[1] >= TYPES)
        return 0;
    return packet->bytes[1];
}

static void remember(struct network *network, const struct packet *packet)
{
    struct packet **stored = network->memories[packet->to][packet->from].packets[type_of(packet)];

    if (packet->arrived)
        return; // a replay, so it is already stored
    free(stored[REMEMBERED - 1]);
    for (size_t i = REMEMBERED - 1; i > 0; i--)
        stored[i] = stored[i - 1];
    stored[0] = memory_copy(packet, sizeof *packet + packet->length);
    stored[0]->arrived = true;
}

// Delivers a stored packet from `from` to `to` again, preferably one of `type`.
static void replay(struct world *world, uint16_t to, uint16_t from, uint32_t type, uint64_t mean_ns)
{
    const struct packet *packet = NULL;

    for (uint32_t i = 0; i < TYPES && packet == NULL; i++) {
        struct packet **stored = world->network->memories[to][from].packets[(type + i) % TYPES];
        packet = stored[choose(&world->choices, REMEMBERED)];
    }
    if (packet == NULL || packet->to_run != world->nodes[to].run)
        return;
    world_count(world, COUNT_REPLAYS);
    dispatch(world, packet, world->now_ns + choose_delay(&world->choices, mean_ns));
}

void network_replay(struct world *world, uint16_t index)
{
    enum { REPLAYED_MAX = 16 };
    uint32_t count = 1 + choose(&world->choices, REPLAYED_MAX);

    for (uint32_t i = 0; i < count && !world->healing; i++)
        replay(world, index, (uint16_t)choose(&world->choices, (uint32_t)world->swarm.nodes),
               choose(&world->choices, TYPES), 5 * MILLISECOND_NS);
}

// Sometimes replays an older, possibly outdated message of a peer right after its PROMISE, NACK or
// PREPARE_REQUEST.
static void overtake(struct world *world, const struct packet *packet)
{
    static const uint8_t states[] = {MESSAGE_HEARTBEAT_REPLY, MESSAGE_ACCEPTED,
                                     MESSAGE_PREPARE_REQUEST, MESSAGE_HEARTBEAT_REPLY};
    uint8_t type = type_of(packet);

    if (!packet->arrived &&
        (type == MESSAGE_PROMISE || type == MESSAGE_NACK || type == MESSAGE_PREPARE_REQUEST) &&
        !world->healing && choose_chance(&world->choices, world->swarm.replays))
        replay(world, packet->to, packet->from, states[choose(&world->choices, sizeof states)],
               MILLISECOND_NS);
}

void network_deliver(struct world *world, struct event *event)
{
    struct network *network = world->network;
    const struct packet *packet = event->data;
    struct node *node = &world->nodes[packet->to];
    uint32_t *known_run = &network->known_run[packet->to][packet->from];

    if ((is_cut(network, packet->from, packet->to, packet->channel) && !packet->arrived) ||
        packet->from_run < *known_run ||
        packet->connection != network->connections[packet->from][packet->to][packet->channel]) {
        world_count(world, COUNT_LOST);
        return;
    }
    if (*known_run != packet->from_run &&
        (!releases_meet(node, packet->release) ||
         !handshake_accepts(node, &packet->peer, packet->disk_replaced)))
        return;
    *known_run = packet->from_run;
    if (world->swarm.replays > 0) {
        remember(network, packet);
        overtake(world, packet);
    }
    if (packet->length > 0 && packet->bytes[0] >= FRAME_OFFER && packet->bytes[0] <= FRAME_RANGE) {
        catchup_receive(node, (uint16_t)(packet->from + 1), packet->bytes, packet->length);
        return;
    }
    if (packet->length > 0 &&
        (packet->bytes[0] == FRAME_TOUCH || packet->bytes[0] == FRAME_TOUCHED)) {
        node_sessions_receive(node, (uint16_t)(packet->from + 1), packet->bytes, packet->length);
        return;
    }
    oracle_delivered(node, packet->bytes, packet->length);
    replica_receive(node->replica, (uint16_t)(packet->from + 1), packet->bytes, packet->length,
                    node_time(node));
    node_stepped(node);
    node_wake(node);
}

static void report_down(struct world *world, uint16_t peer, uint16_t about)
{
    const struct node *node = &world->nodes[peer];

    if (node->up)
        world_schedule(
            world, delay_of(world, about, peer),
            (struct event){
                .kind = EVENT_PEER_DOWN, .node = peer, .run = node->run, .a = (uint64_t)about + 1});
}

// Reports to a node that its connection to peer `about` is established again.
static void report_up(struct world *world, uint16_t peer, uint16_t about)
{
    enum { REDIALS = 4 };
    const struct node *node = &world->nodes[peer];

    if (!node->up || !world->nodes[about].up || is_cut(world->network, peer, about, PEER_CONTROL))
        return;
    world_schedule(
        world, delay_of(world, about, peer) * REDIALS,
        (struct event){
            .kind = EVENT_PEER_UP, .node = peer, .run = node->run, .a = (uint64_t)about + 1});
}

void network_end(struct world *world, uint16_t from, uint16_t to, enum peer_channel channel,
                 bool notified)
{
    world->network->connections[from][to][channel]++;
    uplink_drop(world, from, to, channel);
    if (channel != PEER_CONTROL)
        return;
    if (notified) {
        report_down(world, from, to);
        report_down(world, to, from);
    }
    report_up(world, from, to);
}

void network_reset(struct world *world, uint16_t a, uint16_t b)
{
    for (int channel = 0; channel < PEER_CHANNELS; channel++) {
        network_end(world, a, b, (enum peer_channel)channel, true);
        network_end(world, b, a, (enum peer_channel)channel, true);
    }
}

void network_node_down(struct world *world, uint16_t index, bool notified)
{
    for (uint16_t i = 0; i < world->swarm.nodes; i++) {
        for (int channel = 0; channel < PEER_CHANNELS; channel++) {
            uplink_drop(world, index, i, (enum peer_channel)channel);
            uplink_drop(world, i, index, (enum peer_channel)channel);
        }
        if (i != index && notified && !is_cut(world->network, index, i, PEER_CONTROL))
            report_down(world, i, index);
    }
}

void network_node_up(struct world *world, uint16_t index)
{
    memset(world->network->known_run[index], 0, sizeof world->network->known_run[index]);
    for (uint16_t i = 0; i < world->swarm.nodes; i++) {
        if (i != index)
            report_up(world, i, index);
    }
}

void network_cut(struct world *world, uint16_t from, uint16_t to, bool cut)
{
    network_mute(world, from, to, cut ? (1u << PEER_CHANNELS) - 1 : 0);
}

void network_mute(struct world *world, uint16_t from, uint16_t to, uint8_t channels)
{
    if (from != to)
        world->network->cut[from][to] = channels;
}

bool network_passes(const struct world *world, uint16_t from, uint16_t to)
{
    return !is_cut(world->network, from, to, PEER_HEARTBEAT);
}

void network_heal(struct world *world, uint16_t from, uint16_t to, bool ended)
{
    for (int channel = 0; channel < PEER_CHANNELS && ended; channel++) {
        if (is_cut(world->network, from, to, (enum peer_channel)channel))
            network_end(world, from, to, (enum peer_channel)channel, false);
    }
    world->network->cut[from][to] = 0;
}

void network_stall(struct world *world, uint16_t from, uint16_t to, uint64_t until_ns)
{
    world_count(world, COUNT_STALLS);
    world->network->stall_ns[from][to] = until_ns;
}

void network_repeat(struct world *world, uint16_t from, uint16_t to, uint64_t at_ns, bool instead)
{
    world->network->repeat_ns[from][to] = at_ns;
    world->network->instead[from][to] = instead;
}
