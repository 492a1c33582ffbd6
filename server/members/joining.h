// SPDX-License-Identifier: Apache-2.0
// Decides whether a member admits a node that is not yet a member. Pure functions.
#pragma once

#include "base/failure.h"
#include "paxos/net/peers.h"
#include "server/config/peer_list.h"
#include "storage/state/members.h"

// Formats the address from the hello as the member rows store it. Returns false if it is not valid.
bool joining_address(const struct hello *hello, char address[HOST_PORT_MAX]);
// Returns whether the address in the hello is in the list.
bool joining_is_listed(const struct peer_list *list, const struct hello *hello);
// Returns whether a new node already has a member row with this address.
bool joining_is_admitted(const struct members *members, const struct hello *hello,
                         const char *address);
// Returns whether the address is invited, or the node already has a member row with it.
bool joining_is_invited(const struct members *members, const struct hello *hello,
                        const char *address, uint64_t wall_ms);
// Refuses a data directory that has left the cluster, even if its number has been reused. Errors:
// FOREIGN, with a message.
enum error joining_require_member(const struct members *members, const struct hello *hello,
                                  struct failure *failure);
// Returns whether `refusal` is that message, about the node with this number.
bool joining_says_removed(const char *refusal, uint16_t node);

// What this node knows when an unknown peer connects.
struct joining_view {
    const struct identity *identity;
    const struct members *members;
    // For each member row: how long that member has been disconnected; 0 if it is connected.
    uint64_t silent_ms[PAXOS_NODES_MAX];
    bool awaited[PAXOS_NODES_MAX]; // it has never connected to this node as a member
    // The peer needs no invitation: it has the cluster key or the secret, or is in this node's
    // list.
    bool expected;
    uint64_t wall_ms;
};

// Judges the hello of an unknown peer. OK means that a new node may join, or that any other node is
// a member that this node has not learned of yet. Errors: FOREIGN, with a message.
enum error joining_judge(const struct joining_view *view, const struct hello *hello,
                         struct failure *failure);
