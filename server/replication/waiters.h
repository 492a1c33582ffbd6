// SPDX-License-Identifier: Apache-2.0
// Clients that wait until this node has reached a zxid, or that wish for something that only the
// leader can do: hand over leadership, or switch the format. Nodes report their clients' wishes to
// each other (server/members/report.h), so a client can ask any node.
#pragma once

#include <pthread.h>

#include "edge/submission.h"

struct waiters {
    pthread_mutex_t lock;
    struct fifo waits;
    uint64_t zxid; // reached
};

struct wishes {
    uint16_t heir;             // 0: no client wants another leader
    struct format_wish format; // its format is 0 if no client wants a switch
};

void waiters_init(struct waiters *waiters);
// Completes what still waits with DRAINING.
void waiters_deinit(struct waiters *waiters);
// Thread: any.
void waiters_add(struct waiters *waiters, struct read_wait *wait);
// This zxid is visible. Thread: apply.
void waiters_advance(struct waiters *waiters, uint64_t zxid);
// Completes the waits that this leader (0: none) or this active format fulfils, and the late ones
// with BEHIND.
void waiters_look(struct waiters *waiters, uint16_t leader, uint32_t format, uint64_t now_ns);
// The oldest wish of each kind.
struct wishes waiters_wishes(struct waiters *waiters);
