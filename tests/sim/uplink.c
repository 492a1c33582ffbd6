// SPDX-License-Identifier: Apache-2.0
// Connections send in round-robin order, one piece of a packet at a time. A small packet on a
// nearly idle uplink leaves without an event of its own, so it is never queued.
#include "tests/sim/uplink.h"

#include <stdlib.h>

#include "base/fifo.h"
#include "base/memory.h"
#include "tests/sim/network.h"

enum {
    PIECE_BYTES = 64 << 10,
    NARROW_PIECE_MS = 10, // how far a piece may run ahead of the narrow link
    LANES = NODES_MAX * PEER_CHANNELS,
};

static const size_t queue_limits[PEER_CHANNELS] = {
    [PEER_HEARTBEAT] = PEER_HEARTBEAT_QUEUE_MAX,
    [PEER_CONTROL] = PEER_CONTROL_QUEUE_MAX,
    [PEER_BULK] = PEER_BULK_QUEUE_MAX,
};

struct parcel {
    struct fifo_link link;
    struct packet *packet;
    size_t left; // bytes
};

// One connection.
struct lane {
    struct fifo parcels;
    size_t queued; // bytes
};

struct uplink {
    struct lane lanes[LANES];
    size_t current;   // index of the lane that is sending a piece
    size_t piece;     // length of that piece; 0 if there is none, or its connection has ended
    bool busy;        // an event is scheduled for the end of that piece
    uint64_t free_ns; // when everything sent so far has left
    uint64_t narrow_free_ns; // when the narrow link can take the next piece
};

struct uplinks {
    struct uplink of[NODES_MAX];
};

struct uplinks *uplinks_new(void)
{
    return memory_zalloc(sizeof(struct uplinks));
}

static struct lane *lane_of(struct uplink *uplink, uint16_t to, enum peer_channel channel)
{
    return &uplink->lanes[to * PEER_CHANNELS + channel];
}

static uint64_t duration_ns(const struct world *world, size_t bytes)
{
    return bytes * MILLISECOND_NS / world->swarm.uplink_bytes_per_ms;
}

static struct parcel *first_of(const struct lane *lane)
{
    return CONTAINER_OF(lane->parcels.head, struct parcel, link);
}

static void empty(struct lane *lane)
{
    struct fifo_link *link;

    while ((link = fifo_pop(&lane->parcels)) != NULL) {
        struct parcel *parcel = CONTAINER_OF(link, struct parcel, link);
        free(parcel->packet);
        free(parcel);
    }
    lane->queued = 0;
}

void uplinks_free(struct uplinks *uplinks)
{
    for (size_t i = 0; i < NODES_MAX * LANES; i++)
        empty(&uplinks->of[i / LANES].lanes[i % LANES]);
    free(uplinks);
}

// The link is narrow from the start of the load until the faults end. Then its node can catch up.
static bool is_narrow(const struct world *world, size_t lane)
{
    return world->swarm.narrow_bytes_per_ms > 0 && !world->healing &&
           world->now_ns >= world->swarm.large_from_ns &&
           lane / PEER_CHANNELS == world->swarm.nodes - 1;
}

static size_t piece_max(const struct world *world, size_t lane)
{
    return is_narrow(world, lane) ? NARROW_PIECE_MS * world->swarm.narrow_bytes_per_ms
                                  : PIECE_BYTES;
}

// Returns the next connection that has data, or LANES. One that must wait comes last.
static size_t next_lane(const struct world *world, const struct uplink *uplink)
{
    size_t waiting = LANES;

    for (size_t behind = 1; behind <= LANES; behind++) {
        size_t lane = (uplink->current + behind) % LANES;
        if (uplink->lanes[lane].queued == 0)
            continue;
        if (!is_narrow(world, lane) || uplink->narrow_free_ns <= world->now_ns)
            return lane;
        waiting = waiting < LANES ? waiting : lane;
    }
    return waiting;
}

// Returns how much of `length` the narrow link takes at `start_ns`, and reserves the link for it. A
// real link drains a buffer while the other connections have their turns. So the piece includes
// what the link could have carried in that time.
static size_t take_narrow_piece(const struct world *world, struct uplink *uplink, size_t length,
                                uint64_t start_ns)
{
    uint64_t bytes_per_ms = world->swarm.narrow_bytes_per_ms;
    uint64_t idle_ns = start_ns - uplink->narrow_free_ns;
    size_t most = NARROW_PIECE_MS * bytes_per_ms + idle_ns * bytes_per_ms / MILLISECOND_NS;
    size_t piece = length < most ? length : most;

    uplink->narrow_free_ns += piece * MILLISECOND_NS / bytes_per_ms;
    if (uplink->narrow_free_ns < start_ns)
        uplink->narrow_free_ns = start_ns;
    return piece;
}

// Starts sending a piece from the next connection that has data.
static void keep_going(struct world *world, uint16_t from)
{
    struct uplink *uplink = &network_uplinks(world)->of[from];
    size_t lane = next_lane(world, uplink);

    uplink->busy = lane < LANES;
    if (!uplink->busy)
        return;
    uplink->current = lane;
    size_t left = first_of(&uplink->lanes[lane])->left;
    uplink->piece = left < PIECE_BYTES ? left : PIECE_BYTES;
    uint64_t start_ns = uplink->free_ns > world->now_ns ? uplink->free_ns : world->now_ns;
    if (is_narrow(world, lane)) {
        start_ns = uplink->narrow_free_ns > start_ns ? uplink->narrow_free_ns : start_ns;
        uplink->piece = take_narrow_piece(world, uplink, uplink->piece, start_ns);
    }
    uplink->free_ns = start_ns + duration_ns(world, uplink->piece);
    world_schedule(world, uplink->free_ns - world->now_ns,
                   (struct event){.kind = EVENT_UPLINK, .node = NODE_NONE, .a = from});
}

void uplink_on_free(struct world *world, struct event *event)
{
    uint16_t from = (uint16_t)event->a;
    struct uplink *uplink = &network_uplinks(world)->of[from];
    struct lane *lane = &uplink->lanes[uplink->current];

    if (uplink->piece > 0) {
        struct parcel *parcel = first_of(lane);
        parcel->left -= uplink->piece;
        lane->queued -= uplink->piece;
        if (parcel->left == 0) {
            fifo_pop(&lane->parcels);
            network_depart(world, parcel->packet, world->now_ns);
            free(parcel);
        }
    }
    keep_going(world, from);
}

bool uplink_send(struct world *world, uint16_t from, uint16_t to, enum peer_channel channel,
                 struct packet *packet, size_t length)
{
    struct uplink *uplink = &network_uplinks(world)->of[from];
    struct lane *lane = lane_of(uplink, to, channel);
    uint64_t now_ns = world->now_ns;

    if (lane->queued + length > queue_limits[channel])
        return false;
    if (!uplink->busy && length <= piece_max(world, (size_t)(lane - uplink->lanes)) &&
        uplink->free_ns <= now_ns + duration_ns(world, PIECE_BYTES)) {
        uplink->free_ns =
            (uplink->free_ns > now_ns ? uplink->free_ns : now_ns) + duration_ns(world, length);
        network_depart(world, packet, uplink->free_ns);
        return true;
    }
    struct parcel *parcel = memory_zalloc(sizeof *parcel);
    parcel->packet = packet;
    parcel->left = length;
    fifo_push(&lane->parcels, &parcel->link);
    lane->queued += length;
    if (!uplink->busy)
        keep_going(world, from);
    return true;
}

size_t uplink_queued(const struct world *world, uint16_t from, uint16_t to,
                     enum peer_channel channel)
{
    return lane_of(&network_uplinks(world)->of[from], to, channel)->queued;
}

void uplink_drop(struct world *world, uint16_t from, uint16_t to, enum peer_channel channel)
{
    struct uplink *uplink = &network_uplinks(world)->of[from];
    struct lane *lane = lane_of(uplink, to, channel);

    if (lane->queued > 0 && lane == &uplink->lanes[uplink->current])
        uplink->piece = 0;
    empty(lane);
}
