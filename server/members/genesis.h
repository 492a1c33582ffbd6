// SPDX-License-Identifier: Apache-2.0
// The founding of a cluster by blank nodes, and who may belong to it: what a node makes of another's
// hello, and the one frame that passes between them. No socket and no file: server/members/founding.c and
// server/node_network.c carry it out.
//
// All listed nodes must be present, blank, and started with the same list. Then the one with the lowest
// id makes {cluster, every node and incarnation}, stores it and gives it to the others, who take it only
// if it names their own incarnation. Whoever belongs to a cluster gives its genesis to a blank node that
// it names, so a crash midway is resumed. So it is when a cluster has let in somebody later: he gets his number with it.
// A node that holds data never takes one.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"
#include "paxos/net/peers.h"
#include "server/members/peer_list.h"

struct members;

struct genesis {
    uint8_t cluster[16];
    size_t founder_count;
    uint16_t founders[PAXOS_VOTERS_MAX]; // who voted in the first epoch; ascending
    size_t count;
    struct cluster_member members[PAXOS_NODES_MAX]; // node, incarnation and address; ascending
    uint32_t
        departures; // for members_first_boot of the receiver; the frame has it only if it is not 0
};

enum genesis_verdict {
    GENESIS_REFUSE, // with the sentence
    GENESIS_ACCEPT, // it is a member, or may become one
    GENESIS_GIVE,   // it is blank and a member: accept it and give it our genesis
};

// How this node introduces itself.
struct hello genesis_hello(const struct identity *identity, const struct peer_list *list);
// Whether somebody who is no member was started with the same list. Errors: FOREIGN with a sentence.
enum error genesis_same_list(const struct identity *identity, const struct peer_list *list,
                             const struct hello *hello, struct failure *failure);
// What a node makes of another's hello, whatever it is itself. Says nothing about boot_count: see
// identity_meet.
enum genesis_verdict genesis_judge(const struct identity *identity, const struct peer_list *list,
                                   const struct hello *hello, struct failure *failure);
// Makes a new cluster of these hellos, one for each node of the list, all blank. Requires that this
// node has the lowest id.
void genesis_make(const struct hello *own, const struct hello *others, size_t count,
                  struct genesis *genesis);
void genesis_of(const struct identity *identity, struct genesis *genesis);
// Sets `departures` for this receiver. Returns false if the rows are too old or too new to have it.
bool genesis_date(struct genesis *genesis, const struct identity *identity,
                  const struct members *rows, uint16_t receiver);
void genesis_encode(const struct genesis *genesis, struct buffer *into);
// Takes a frame that another node sent. Errors: CORRUPT (malformed), FOREIGN with a sentence: it
// has other founders than the list, of which this node is one, or another incarnation for this node.
enum error genesis_decode(const void *data, size_t length, const struct identity *identity,
                          const struct peer_list *list, struct genesis *genesis,
                          struct failure *failure);
// The member that has this node's disk; NULL: there is none.
const struct cluster_member *genesis_self(const struct genesis *genesis,
                                          const struct identity *identity);
// Whether the stored founders are those of the list; of one founder it may be any. Errors: FOREIGN with a sentence.
enum error genesis_check_list(const struct identity *identity, const struct peer_list *list,
                              struct failure *failure);
