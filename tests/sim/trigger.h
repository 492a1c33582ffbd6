// SPDX-License-Identifier: Apache-2.0
// Triggered faults. A trigger fires just before a node sends a message of a given type, or one
// about the end of an epoch. Then the sender dies, the receiver's disk hangs, the message is lost,
// and so on. By chance alone, such timing would occur in about one seed of a million.
#pragma once

#include "paxos/message.h"
#include "tests/sim/node/node.h"

// In half of the seeds, chooses a final trigger, which ends the fault phase when it fires.
void trigger_draw(struct world *world);
// Sets a trigger with a random message type and a random action.
void trigger_set(struct world *world);
// The fate of a message that is about to be sent.
enum send_fate {
    FATE_SENT,
    FATE_LOST,
    FATE_DIES_BEFORE, // lost, like all later messages: the sender is about to die
    FATE_DIES_AFTER,  // sent, but no later message is
};
enum send_fate trigger_on_send(struct node *node, const struct paxos_message *message);
void trigger_on_fire(struct world *world, struct event *event);
void trigger_on_end_faults(struct world *world, struct event *event);
