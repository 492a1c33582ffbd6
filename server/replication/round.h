// SPDX-License-Identifier: Apache-2.0
// The rules for when the next batch may be proposed or forwarded.
//
// A round is one slot, from its proposal to its decision. It costs each node a flush and a few
// messages, whatever its size. So commands that arrive during a round wait for its end, or for a
// timeout.
//
// The clients of a large round usually write again as soon as they have their replies. So the
// leader then *gathers*: it waits until almost as many commands have arrived again. That saves
// processor time. With distant nodes or slow disks the processors are not the limit, so there the
// leader never gathers.
#pragma once

#include <stddef.h>

#include "paxos/paxos.h"

enum {
    ROUND_LARGE = 8,     // commands; with fewer, gathering costs more time than it saves
    ROUND_GOAL_MAX = 64, // most commands that the leader gathers; more would save little
    ROUND_GATHER_TIMEOUTS = 2,
    // The nodes are *near* if one of the last 64 rounds was decided within the timeout.
    ROUND_NEAR_ROUNDS = 64,
    // If the nodes are near, a large round is slow only because the processors are busy. A second
    // round would slow it further, so the next batch waits up to this many timeouts.
    ROUND_BUSY_TIMEOUTS = 4,
    ROUND_PAUSE_MAX = 512, // longest pause in gathering, in large rounds
};

// The owner sets timeout_ns, and zeros the rest.
struct round {
    uint64_t timeout_ns;
    enum { ROUND_OVER, ROUND_OPEN, ROUND_GATHERS } phase;
    uint64_t began_ns;
    uint64_t end_ns;          // when the current phase times out
    paxos_slot last, decided; // the core's values when the round began
    size_t commands;          // proposed or forwarded since the log last grew
    size_t commands_before;   // the same for the previous round
    unsigned near_rounds;     // rounds for which the nodes still count as near
    // Length of a pause in gathering, in large rounds. It grows when gathering fails, and shrinks
    // when gathering succeeds.
    unsigned pause;
    unsigned pause_left;
};

// Records that a batch is proposed, or forwarded to the leader. `status` is the core's status
// before that.
void round_begin(struct round *round, const struct paxos_status *status, size_t commands,
                 uint64_t now_ns);
// Returns how many more commands the next batch needs besides the `waiting` ones. 0: it may be
// sent. SIZE_MAX: it waits for the end of the round. On a follower the result only delays waking
// the loop: replica_run forwards whenever it runs.
size_t round_awaits(struct round *round, const struct paxos_status *status, size_t waiting,
                    uint64_t now_ns);
// Returns when the wait reported by round_awaits times out, or UINT64_MAX if there is none.
uint64_t round_end_ns(const struct round *round);
