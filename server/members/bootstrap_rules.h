// SPDX-License-Identifier: Apache-2.0
// The rules for creating a cluster from new nodes: how a node judges another's hello, and the
// bootstrap record (struct bootstrap_record), the only frame that they exchange. There are no
// sockets or files here: server/members/bootstrap.c and server/node/node_network.c do the I/O.
//
// All listed nodes must be connected, new, and started with the same list. Then the one with the
// lowest id creates the record (cluster id, every node and its incarnation), stores it and sends it
// to the others. They accept it only if it names their own incarnation. Any member sends the record
// to a new node that it names, so creation resumes after a crash. A node that joins later gets its
// number in the same way. A node that holds data never accepts a record.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"
#include "paxos/net/peers.h"
#include "server/config/peer_list.h"

struct members;

struct bootstrap_record {
    uint8_t cluster[16];
    size_t initial_member_count;
    uint16_t initial_members[PAXOS_VOTERS_MAX]; // the voters of the first epoch; ascending
    size_t count;
    struct cluster_member members[PAXOS_NODES_MAX]; // node, incarnation and address; ascending
    uint32_t departures; // for the receiver's members_first_boot; omitted from the frame if 0
};

enum bootstrap_verdict {
    BOOTSTRAP_REFUSE, // `failure` has the reason
    BOOTSTRAP_ACCEPT, // the peer is a member, or may become one
    BOOTSTRAP_GIVE,   // a member that is still new: accept it and send the record
};

// Returns the hello with which this node introduces itself.
struct hello bootstrap_hello(const struct identity *identity, const struct peer_list *list);
// Marks the hello of a node that waits to take over ZooKeeper. Nodes of all releases neither admit
// such a node nor create a cluster with it.
void bootstrap_arm(struct hello *hello, const struct peer_list *list);
bool bootstrap_is_armed(const struct hello *hello, const struct peer_list *list);
// Checks that a node that is not a member was started with the same list. Errors: FOREIGN, with a
// message.
enum error bootstrap_same_list(const struct identity *identity, const struct peer_list *list,
                               const struct hello *hello, struct failure *failure);
// Decides how to treat a peer's hello, whether or not this node has a cluster. Does not check
// boot_count: see identity_meet.
enum bootstrap_verdict bootstrap_judge(const struct identity *identity,
                                       const struct peer_list *list, const struct hello *hello,
                                       struct failure *failure);
// Creates the bootstrap record from one hello for each listed node. All nodes must be new, and this
// node must have the lowest id.
void bootstrap_record_make(const struct hello *own, const struct hello *others, size_t count,
                           struct bootstrap_record *record);
void bootstrap_record_of(const struct identity *identity, struct bootstrap_record *record);
// Sets `departures` for `receiver`. Returns false if the member rows are too old or too new to
// contain that node, unless it is an initial member.
bool bootstrap_set_departures(struct bootstrap_record *record, const struct identity *identity,
                              const struct members *rows, uint16_t receiver);
void bootstrap_record_encode(const struct bootstrap_record *record, struct buffer *into);
// Decodes and checks a bootstrap record from another node. Errors: CORRUPT if it is malformed.
// FOREIGN, with a message, if it lacks this node's incarnation, or if this node is an initial
// member and the initial members differ from the list.
enum error bootstrap_record_decode(const void *data, size_t length, const struct identity *identity,
                                   const struct peer_list *list, struct bootstrap_record *record,
                                   struct failure *failure);
// Returns the member with this node's incarnation, or NULL if there is none.
const struct cluster_member *bootstrap_record_self(const struct bootstrap_record *record,
                                                   const struct identity *identity);
// Checks that the stored initial members are those in the list. A cluster with one initial member
// accepts any list. Errors: FOREIGN, with a message.
enum error bootstrap_check_list(const struct identity *identity, const struct peer_list *list,
                                struct failure *failure);
