// SPDX-License-Identifier: Apache-2.0
// A node's outgoing bandwidth, which its connections share evenly regardless of their backlog. Each
// connection has its own queue, with the limit of paxos/net/link.c, and loses it when it ends.
#pragma once

#include "paxos/net/peers.h"
#include "tests/sim/world.h"

struct packet;

struct uplinks *uplinks_new(void);
void uplinks_free(struct uplinks *uplinks);

// Queues a packet and takes ownership of it, until it is passed to network_depart. Returns false,
// without taking ownership, if the queue is full. `from` and `to` are node indexes.
bool uplink_send(struct world *world, uint16_t from, uint16_t to, enum peer_channel channel,
                 struct packet *packet, size_t length);
// Returns the number of bytes that are still queued.
size_t uplink_queued(const struct world *world, uint16_t from, uint16_t to,
                     enum peer_channel channel);
// Drops the queue of a connection that has ended.
void uplink_drop(struct world *world, uint16_t from, uint16_t to, enum peer_channel channel);
void uplink_on_free(struct world *world, struct event *event);
