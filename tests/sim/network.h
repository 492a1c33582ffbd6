// SPDX-License-Identifier: Apache-2.0
// The simulated network: directed links that delay, lose, duplicate, reorder and corrupt packets,
// and that can be cut.
#pragma once

#include "paxos/net/peers.h"
#include "tests/sim/node/node.h"

struct packet;
struct uplinks;

void network_make(struct world *world);
void network_free(struct world *world);

// Sends a packet. `from` and `to` are node ids; the functions below take node indexes.
void network_send(struct world *world, uint16_t from, uint16_t to, enum peer_channel channel,
                  const void *data, size_t length);
// Schedules the delivery of a packet whose last byte left the sender at `left_ns`. Frees the
// packet.
void network_depart(struct world *world, struct packet *packet, uint64_t left_ns);
// As peers_connection: returns a number that differs for each new connection, or 0 if `to` is down.
uint64_t network_connection(const struct world *world, uint16_t from, uint16_t to,
                            enum peer_channel channel);
struct uplinks *network_uplinks(const struct world *world);
// Call when the node's process starts: it has met no peer yet, and the peers reconnect.
void network_node_up(struct world *world, uint16_t index);
void network_cut(struct world *world, uint16_t from, uint16_t to, bool cut);
// Cuts only `channels` (a bit set), so that heartbeats can pass while other traffic does not. A cut
// channel also loses the packets in flight.
void network_mute(struct world *world, uint16_t from, uint16_t to, uint8_t channels);
// Returns whether heartbeats pass.
bool network_passes(const struct world *world, uint16_t from, uint16_t to);
// Repairs the link. With `ended`, its cut connections have timed out without notice and are
// replaced.
void network_heal(struct world *world, uint16_t from, uint16_t to, bool ended);
// Delays all packets sent from now on until at least `until_ns`.
void network_stall(struct world *world, uint16_t from, uint16_t to, uint64_t until_ns);
// Delivers the next packet a second time at `at_ns`. With `instead` it arrives only then, so later
// packets overtake it.
void network_repeat(struct world *world, uint16_t from, uint16_t to, uint64_t at_ns, bool instead);
// Ends a connection and dials it again. Queued packets and those in flight are lost. With
// `notified` it was reset or closed, so if it is the control connection, both ends consider the
// peer down.
void network_end(struct world *world, uint16_t from, uint16_t to, enum peer_channel channel,
                 bool notified);
// Resets all connections between two nodes.
void network_reset(struct world *world, uint16_t a, uint16_t b);
// Call when the node's process ends. With `notified`, its machine closes the connections, so the
// peers notice.
void network_node_down(struct world *world, uint16_t index, bool notified);
// Delivers some packets again that this node received recently. Does nothing if swarm.replays is 0,
// because no packets are stored then.
void network_replay(struct world *world, uint16_t index);
void network_deliver(struct world *world, struct event *event);
