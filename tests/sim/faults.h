// SPDX-License-Identifier: Apache-2.0
// Fault injection: the kinds of faults, when they occur, and how they are healed.
#pragma once

#include "tests/sim/node/node.h"

// F(NAME, name, weight in the random choice, alone: also applies to a single node)
#define FAULTS(F)                                                                                  \
    F(KILL, kill, 6, true)                                                                         \
    F(STOP, stop, 3, true)                                                                         \
    F(POWER_ONE, power_one, 6, true)                                                               \
    F(POWER_ALL, power_all, 2, true)                                                               \
    F(PAUSE, pause, 4, true)                                                                       \
    F(CLOCK, clock, 2, true)                                                                       \
    F(PARTITION, partition, 6, false)                                                              \
    F(RESET, reset, 4, false)                                                                      \
    F(DISK_FAILS, disk_fails, 3, true)                                                             \
    F(DISK_FULL, disk_full, 2, true)                                                               \
    F(DISK_STUCK, disk_stuck, 3, true)                                                             \
    F(DAMAGE, damage, 3, false)                                                                    \
    F(TRANSFER, transfer, 3, false)                                                                \
    F(APPLY_STUCK, apply_stuck, 2, true)                                                           \
    F(MUTE, mute, 2, false)                                                                        \
    F(STALL, stall, 4, false)                                                                      \
    F(TRIGGER, trigger, 24, false)                                                                 \
    F(REPLAY, replay, 3, false)                                                                    \
    F(DEPOSE, depose, 3, false)

enum fault_kind {
#define FAULT_ENUM(NAME, name, weight, alone) FAULT_##NAME,
    FAULTS(FAULT_ENUM)
#undef FAULT_ENUM
        FAULT_COUNT
};

// Chooses the seed's limits and its mix of faults (swarm.c).
void swarm_draw(struct world *world, size_t nodes);
void faults_start(struct world *world);
// Ends the fault phase and heals the nodes. With `partial_healing`, it heals a random subset that
// is enough to continue. A node with a damaged disk is never healed.
void faults_end(struct world *world, bool partial_healing);
// Ends the shortage of space on a leader with a damaged disk. Makes no random choice.
void faults_give_damaged_leader_space(struct world *world);
// Each of these injects one fault.
void faults_kill(struct node *node);
void faults_power(struct node *node);
void faults_transfer(struct node *node);
// Simulates wiping the disk of a node that has left: the node never starts again. Does nothing
// while the other nodes still need it.
void faults_wipe(struct node *node);
// In three cases of four, returns a node that believes it leads, if there is one. Otherwise returns
// a random node.
struct node *faults_leader(struct world *world);
// Schedules the healing of all cut links.
void faults_heal_later(struct world *world);
// Cuts all links of a node for a while, except those to `but` (`NODE_NONE`: no exception).
void faults_isolate(struct world *world, uint16_t isolated, uint16_t but);
void faults_on_due(struct world *world, struct event *event);
void faults_on_power(struct world *world, struct event *event);
void faults_on_heal(struct world *world, struct event *event);
