// SPDX-License-Identifier: Apache-2.0
// Carries out, on the leader, the voter changes that server/members/voter_rules.h decides.
//
// The next voters must be computed from exactly the state that precedes their log entry. If that
// state was not the end of the log, they are computed again while proposals are held back; see
// replica_change_members.
#pragma once

#include "edge/status.h"
#include "paxos/paxos.h"
#include "storage/view/live.h"

struct voter_change;

struct voter_change_ports {
    void *context;
    struct live *live;
    // Returns whether this node leads and serves. If so, the voters of the epoch have decided its
    // first entry.
    bool (*leads)(void *context);
    void (*status)(void *context, struct node_status *status);
    bool (*change)(void *context, const struct paxos_change *change);
    // Proposes to remove this spare. May be repeated until it is removed.
    void (*dismiss)(void *context, uint16_t node);
};

struct voter_change *voter_change_new(const struct voter_change_ports *ports,
                                      uint64_t replace_after_ms);
// Requires that the thread has stopped. NULL is allowed.
void voter_change_free(struct voter_change *voter_change);
// Observes the members once and takes the resulting step. The thread calls this five times a
// second.
void voter_change_tick(struct voter_change *voter_change, uint64_t now_ns);
void voter_change_start(struct voter_change *voter_change);
// Stops the thread, after which no voters change. Accepts NULL, and an instance without a thread.
void voter_change_stop(struct voter_change *voter_change);
