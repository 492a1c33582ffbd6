// SPDX-License-Identifier: Apache-2.0
// Remembers since when each session has been bound to its connection, for the rule in
// edge/clients/rebind.h. The state does not record that, and the clocks of other nodes may differ.
//
// The time of a binding is when this node first knew that its slot was decided. So it is never too
// early. A node that lags knows this from the reports of its peers, long before it executes the
// slot. A binding in the state that the node recovered has the time 0.
#pragma once

#include "paxos/types.h"

struct bind_times;

enum {
    BIND_TIMES_REPORTS = 1024, // reported slots that can wait for their entries; more are ignored
    BIND_TIMES_KEPT = 16384,   // the least number of recent sessions that have their own time
};

struct bind_times *bind_times_new(void);
// NULL is allowed.
void bind_times_free(struct bind_times *times);

// Records that a peer has executed all slots up to `slot`. Thread: the core loop's.
void bind_times_reported(struct bind_times *times, paxos_slot slot, uint64_t now_ns);
// Returns since when this node has known that `slot` is decided, which is `now_ns` at the latest.
// Call it with rising slots. Thread: the core loop's.
uint64_t bind_times_decided_ns(struct bind_times *times, paxos_slot slot, uint64_t now_ns);

// Records a binding. Call it before readers can see the binding. Thread: any.
void bind_times_note(struct bind_times *times, uint64_t session, uint64_t decided_ns);
// Like bind_times_note, for a checkpoint, which may have bound any session.
void bind_times_note_all(struct bind_times *times, uint64_t decided_ns);
// Returns the time of the session's newest binding. If that is forgotten, returns the newest of all
// forgotten times. Thread: any.
uint64_t bind_times_get(struct bind_times *times, uint64_t session);
