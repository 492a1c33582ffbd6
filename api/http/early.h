// SPDX-License-Identifier: Apache-2.0
// Holds requests that arrive while the node is starting, like those that arrive while there is no
// leader, so that a restart delays a reply instead of causing an error. The limits on connections
// and on request bodies bound their number and memory.
#pragma once

#include "api/request.h"

// Returns whether the request must wait because it needs the state, which is not available yet.
// Most watches need not: they wait inside their stream.
bool early_is(const struct request *request);
// Parks the request, and calls `keep_going` once the node serves. If the deadline comes first,
// replies 503 `starting` with what the node is waiting for.
void early_hold(struct request *request, void (*keep_going)(struct request *request));
