// SPDX-License-Identifier: Apache-2.0
// Whom a member of a cluster lets in that is no member yet. Pure.
#pragma once

#include "base/failure.h"
#include "paxos/net/peers.h"
#include "server/members/peer_list.h"
#include "storage/state/members.h"

// Where the other node says that it is, as the rows of the state have it. False: that is no address.
bool joining_address(const struct hello *hello, char address[HOST_PORT_MAX]);
// Whether the other node says that it is at an address of the list.
bool joining_is_listed(const struct peer_list *list, const struct hello *hello);
// Refuses a directory that has left, even if its number has a new holder. Errors: FOREIGN with a sentence.
enum error joining_require_member(const struct members *members, const struct hello *hello,
                                  struct failure *failure);
// What a node knows when a stranger comes.
struct joining_view {
    const struct identity *identity;
    const struct members *members;
    // For how long this node was without each of them; 0: it is not.
    uint64_t silent_ms[PAXOS_NODES_MAX];
    bool awaited[PAXOS_NODES_MAX]; // this node has never met it as a member
    // The stranger needs no invitation: whoever gets here has proved himself by a certificate or the secret, or
    // this node's own list names him.
    bool expected;
    uint64_t wall_ms;
};

// What a node makes of a stranger's hello. OK: a blank one may join, any other is known elsewhere and will be here.
// Errors: FOREIGN with a sentence.
enum error joining_judge(const struct joining_view *view, const struct hello *hello,
                         struct failure *failure);
