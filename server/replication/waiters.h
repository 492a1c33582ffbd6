// SPDX-License-Identifier: Apache-2.0
// Clients that wait until this node has reached a zxid, or until the leader has done what they
// requested: handed over leadership, or switched the format. Nodes report these requests to each
// other (server/replication/report.h), so a client can ask any node.
#pragma once

#include <pthread.h>

#include "edge/submission.h"

struct waiters {
    pthread_mutex_t lock;
    struct fifo waits;
    uint64_t zxid; // the highest visible zxid
};

struct leader_requests {
    uint16_t heir;                // requested leader; 0: none
    struct format_request format; // its format is 0 if no client wants a switch
};

void waiters_init(struct waiters *waiters);
// Completes the remaining waits with DRAINING.
void waiters_deinit(struct waiters *waiters);
// Thread: any.
void waiters_add(struct waiters *waiters, struct read_wait *wait);
// Records that `zxid` is visible, and completes the waits for it. Thread: apply.
void waiters_advance(struct waiters *waiters, uint64_t zxid);
// Completes the waits for this leader (0: none) or this active format with OK, and those past their
// deadline with BEHIND.
void waiters_check(struct waiters *waiters, uint16_t leader, uint32_t format, uint64_t now_ns);
// Returns the oldest request of each kind.
struct leader_requests waiters_requests(struct waiters *waiters);
