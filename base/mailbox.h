// SPDX-License-Identifier: Apache-2.0
// A queue that one thread waits on and others push to. It has no size limit, so the producers must
// limit what they push.
#pragma once

#include <pthread.h>
#include <stdbool.h>

#include "base/fifo.h"

struct mailbox {
    pthread_mutex_t lock;
    pthread_cond_t pushed;
    struct fifo items;
    bool closed;
};

void mailbox_init(struct mailbox *mailbox);
// Requires that the mailbox is empty and no thread waits on it.
void mailbox_deinit(struct mailbox *mailbox);
// Thread: any.
void mailbox_push(struct mailbox *mailbox, struct fifo_link *item);
// Waits for items and takes all of them. Returns false when the mailbox is closed and empty.
bool mailbox_wait(struct mailbox *mailbox, struct fifo *items);
// Lets the waiting thread finish. It still receives the items that were pushed before.
void mailbox_close(struct mailbox *mailbox);
