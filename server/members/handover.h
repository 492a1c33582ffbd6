// SPDX-License-Identifier: Apache-2.0
// Chooses the node that the leader hands over to, from the wishes that all nodes report.
#pragma once

#include "server/replication/core_loop.h"

// Whom a node that tells this of itself should hand over to: who is wanted by a client of any node, and could serve. 0:
// nobody, or it does not lead.
uint16_t handover_find(const struct report *own, const struct core_loop_peer *peers, size_t count,
                       uint64_t now_ns);
