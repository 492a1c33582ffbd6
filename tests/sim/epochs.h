// SPDX-License-Identifier: Apache-2.0
// The voters of each epoch according to the decided log, and random changes of the voters.
#pragma once

#include "tests/sim/node/node.h"

// A bit set of node indexes.
typedef uint32_t node_set;

void epochs_make(struct world *world);
void epochs_free(struct world *world);
struct paxos_members epochs_initial_members(const struct world *world);
// Records a decided slot. Fails the run if its epoch has ended or has not begun.
void epochs_decided(struct world *world, const struct entry *entry);
// Returns the voters of an epoch, or the empty set if it has not begun.
node_set epochs_voters(const struct world *world, uint64_t epoch);
bool epochs_votes(const struct world *world, uint64_t epoch, uint16_t node);
// Returns the last slot of an epoch. For the current epoch, that is the last decided slot.
paxos_slot epochs_last(const struct world *world, uint64_t epoch);
// Returns whether a leader has proposed to end an epoch at `slot`.
bool epochs_may_end(const struct world *world, paxos_slot slot);
bool is_quorum(node_set of, node_set voters);
// Returns whether the nodes in `left` can continue if all others are lost. They need a majority in
// the newest epoch that one of them has entered, in all later ones, and in all that are proposed.
bool epochs_can_continue(const struct world *world, node_set left);
// Returns whether the nodes in `forgetful` are a quorum of any epoch so far. If such nodes lost
// their promises, they could decide other values on their own.
bool epochs_can_be_forged(const struct world *world, node_set forgetful);
// Returns whether the current voters have had enough time to elect a leader.
bool epochs_settled(const struct world *world);
// Fails the run if the node has the wrong voters for its epoch.
void epochs_check(const struct node *node);
void epochs_on_change(struct world *world, struct event *event);
// Makes the node propose new voters, computed from a state of `epoch`. Returns whether the driver
// accepted the proposal.
bool epochs_end(struct node *node, uint64_t epoch, const struct paxos_change *change);
// Gives the full list of spares back to each node that is up and not paused.
void epochs_heal(struct world *world);
