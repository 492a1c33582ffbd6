// SPDX-License-Identifier: Apache-2.0
// Chooses the node to which the leader hands over, from the requests that all nodes report.
#pragma once

#include "server/replication/core_loop.h"

// Returns the node to hand leadership over to: one that a client of any node has requested, and
// that is ready to serve. `own` is this node's report. Returns 0 if there is no such node, or if
// this node is not the leader.
uint16_t handover_find(const struct report *own, const struct core_loop_peer *peers, size_t count,
                       uint64_t now_ns);
