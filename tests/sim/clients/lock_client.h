// SPDX-License-Identifier: Apache-2.0
// Clients that take a lock through the daemon's API code. Each waits in the queue at some node and
// holds the lock for a while. It writes with its token, even after the entry has ended. Then it
// releases the lock, or dies without notice.
#pragma once

#include "tests/sim/node/node.h"

void lock_clients_make(struct world *world);
void lock_clients_free(struct world *world);
// Ends the streams of a node whose process ends.
void lock_clients_node_down(struct node *node);
// Call when the faults end. Each client then takes the lock once more and stops.
void lock_clients_heal(struct world *world);
// Returns whether all clients have held the lock since the faults ended, and have disconnected.
bool lock_clients_settled(const struct world *world);
void lock_clients_on_event(struct world *world, struct event *event);

// Records that the end of a session, possibly that of a lock entry, was decided at `at_ns`;
// `silent` if it expired. Called during the final checks.
void lock_clients_ended(struct world *world, uint64_t session, uint64_t at_ns, bool silent);
// Call after all ends are recorded. Checks these oracles:
// - exclusion: no client got a token before the end of the previous holder's entry was decided.
// - order: tokens increase.
// - held: no client got the token of an entry that had ended.
// - cut: an entry that expired had lost its connection before, unless its node was paused.
void lock_clients_check(struct world *world);
