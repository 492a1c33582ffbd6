// SPDX-License-Identifier: Apache-2.0
// Chooses the node to which the leader hands over, from what the nodes report.
#pragma once

#include "server/replication/core_loop.h"

// Returns the node that a client of any node has requested as the next leader. Of several requests
// only the first counts. `own` is this node's report. Returns 0 if there is no request, the
// requested node is not ready, or this node is not the leader.
uint16_t handover_find(const struct report *own, const struct core_loop_peer *peers, size_t count,
                       uint64_t now_ns);
// Returns the ready voter with the shortest round trip, or 0 if no other voter is ready.
uint16_t handover_nearest(const struct paxos_members *voters, const struct core_loop_peer *peers,
                          size_t count, uint64_t now_ns);
