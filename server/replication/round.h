// SPDX-License-Identifier: Apache-2.0
// The rules for when the next batch may leave.
//
// A round is one slot, from its proposal to its decision. It costs each node a flush and a few messages, whatever its
// size. So commands that arrive during a round wait for its end, or for a timeout.
//
// The clients of a large round usually write again as soon as they have their replies. So the leader then *gathers*: it
// waits until almost as many commands have arrived again. That saves processor time. With distant nodes or slow disks
// the processors are not the limit, so there the leader never gathers.
#pragma once

#include <stddef.h>

#include "paxos/paxos.h"

enum {
    ROUND_LARGE = 8,     // commands; fewer clients would wait more than they gain
    ROUND_GOAL_MAX = 64, // commands that the leader gathers; more would save little
    ROUND_GATHER_TIMEOUTS = 2,
    // The nodes are *near* if one of the last 64 rounds was decided within the timeout.
    ROUND_NEAR_ROUNDS = 64,
    // A large round of near nodes is slow only if the processors are busy. A second round would slow it further.
    ROUND_BUSY_TIMEOUTS = 4,
    ROUND_PAUSE_MAX = 512, // large rounds without gathering, after it has failed often
};

// The owner sets timeout_ns, and zeros the rest.
struct round {
    uint64_t timeout_ns;
    enum { ROUND_OVER, ROUND_OPEN, ROUND_GATHERS } phase;
    uint64_t began_ns;
    uint64_t end_ns;          // of the phase, at the latest
    paxos_slot last, decided; // of the core when the round began
    size_t commands;          // proposed or forwarded since the log last grew
    size_t commands_before;   // the same for the previous round
    unsigned near_rounds;     // for which the nodes still count as near
    unsigned pause;           // its length grows when gathering fails, and shrinks when it succeeds
    unsigned pause_left;
};

// Notes a batch that is proposed, or forwarded to the leader. The status is from before that.
void round_begin(struct round *round, const struct paxos_status *status, size_t commands,
                 uint64_t now_ns);
// Returns how many commands the next batch needs in addition to those that wait. 0: it may leave. SIZE_MAX: it waits for
// the end of the round.
size_t round_awaits(struct round *round, const struct paxos_status *status, size_t waiting,
                    uint64_t now_ns);
// Returns when the wait that round_awaits has found times out, or UINT64_MAX if there is none.
uint64_t round_end_ns(const struct round *round);
