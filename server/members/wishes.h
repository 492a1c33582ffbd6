// SPDX-License-Identifier: Apache-2.0
// Clients that wait for something that only the leader can do: hand over leadership, or switch the format. Nodes report
// their clients' wishes to each other (report.h), so a client can ask any node.
#pragma once

#include <pthread.h>

#include "edge/submission.h"

struct wishes {
    pthread_mutex_t lock;
    struct fifo waits;
};

// Thread of all functions: any.
void wishes_init(struct wishes *wishes);
// Completes the remaining waits with DRAINING.
void wishes_deinit(struct wishes *wishes);
// Takes a wait that names a leader or a format.
void wishes_add(struct wishes *wishes, struct read_wait *wait);
// Completes the waits that this leader (0: none) or this active format fulfils, and the late ones with BEHIND.
void wishes_look(struct wishes *wishes, uint16_t leader, uint32_t format, uint64_t now_ns);
// The oldest wish for a leader; 0: there is none.
uint16_t wishes_heir(struct wishes *wishes);
// The oldest wish for a format; its format is 0 if there is none.
struct format_wish wishes_format(struct wishes *wishes);
