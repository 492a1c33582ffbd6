// SPDX-License-Identifier: Apache-2.0
// How an agent (watch, elect, join) waits while the cluster does not answer or refuses it.
#pragma once

#include "cli/call.h"

// Starts zeroed.
struct outage {
    bool answered;         // the agent has had a good answer since its start
    unsigned pause_ms;     // the longest next pause; 0: there is no outage
    unsigned reported;     // the causes that were reported, one bit each
    struct client *client; // asks each node only once during the outage
};

// Call this after a request has failed. The first failure of an outage is reported on standard
// error, and so is the first one with another cause. Returns how many milliseconds to pause before
// the next try, or -1 if the agent must end. The caller then reports the reply with call_fail.
int64_t outage_pause_ms(struct outage *outage, struct call *call, const struct reply *reply);
// Call this after each good answer. Returns whether it has ended an outage, and reports that.
bool outage_end(struct outage *outage);
