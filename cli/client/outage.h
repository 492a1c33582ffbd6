// SPDX-License-Identifier: Apache-2.0
// The retry policy of an agent (watch, elect, join) while the cluster is unreachable or refuses it.
#pragma once

#include "cli/client/call.h"

// Starts zeroed, except for `insists`.
struct outage {
    bool insists;          // wait out an outage at the start, even at a terminal or beyond --wait
    bool answered;         // the agent has had a successful reply, or must retry as if it had
    unsigned pause_ms;     // upper limit of the last pause; 0: there is no outage
    unsigned reported;     // the causes that were reported, one bit each
    struct client *client; // its `in_outage` is set until the outage ends
};

// Call this after a request has failed. Reports the first failure of each cause in an outage on
// standard error. Returns the pause before the next attempt in milliseconds, or -1 if the agent
// must end. The caller then reports the reply with call_fail.
int64_t outage_pause_ms(struct outage *outage, struct call *call, const struct reply *reply);
// Call this after each successful reply. If that ends an outage, reports it and returns true.
bool outage_end(struct outage *outage);
