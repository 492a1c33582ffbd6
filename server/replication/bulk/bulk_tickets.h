// SPDX-License-Identifier: Apache-2.0
// Decides when the next ticket (edge/submission.h) is granted. A node reads about one window of
// bodies ahead (bulk_window.h), so it reads none that the cluster cannot take soon.
//
// A sender may be slow, or never send its body. So a grant holds up others only for one step of
// 100 ms. Each step allows twice as many bytes more as have failed to arrive in the step before.
// But if the node is short of processor time, it may be the slow one itself. More bodies would then
// delay each other, until it reads all of them at once and serves nothing else.
#pragma once

#include "server/replication/bulk/bulk_window.h"

// A zeroed struct has granted nothing.
struct bulk_tickets {
    uint64_t most;         // the owner sets it: memory for the bodies and the window; 0: no limit
    uint64_t promised;     // bytes that were granted in this step, and have not arrived
    uint64_t extra;        // bytes that this step allows beyond the window
    uint64_t step_ns;      // when this step began
    bool is_short_of_time; // the owner sets it
};

// Grants a ticket for `bytes`, or returns false. `ready` is the bytes of the commands that have
// arrived after their tickets, and wait for the window.
bool bulk_tickets_grant(struct bulk_tickets *tickets, uint64_t bytes, uint64_t ready,
                        const struct bulk_window *window, uint64_t now_ns);
// Notes that the command of a ticket for `bytes` has arrived.
void bulk_tickets_redeem(struct bulk_tickets *tickets, uint64_t bytes);
