// SPDX-License-Identifier: Apache-2.0
// The status that a node reports after its client port opens and before it serves: that it is
// alive, and what it is waiting for.
#pragma once

#include <pthread.h>

#include "edge/status.h"
#include "server/config/peer_list.h"

struct start_status {
    uint16_t node;
    const struct peer_list *list;
    pthread_mutex_t lock;
    char reason[NODE_REASON_MAX]; // protected by `lock`
};

// `list` must outlive `start`.
void start_status_init(struct start_status *start, uint16_t node, const struct peer_list *list);
// Sets the sentence that says what startup is doing. Thread: any.
void start_status_set(struct start_status *start, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// Fills in `status`. Thread: any.
void start_status_fill(struct start_status *start, struct node_status *status);
