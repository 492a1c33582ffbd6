// SPDX-License-Identifier: Apache-2.0
// Passes the ids of changed sessions from the apply thread to the notifier, or to a worker for
// ZooKeeper's clients. For such a worker, each connection counts as a wait. The list is bounded: if
// it overflows, any session may have changed.
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct session_changes {
    atomic_size_t wanted; // number of waits for sessions
    pthread_mutex_t lock; // protects the following members
    uint64_t *ids;        // owned
    size_t count;
    bool any; // sessions that are not in `ids` may have changed too
};

enum { SESSION_CHANGES_MAX = 16384 };

void session_changes_init(struct session_changes *changes);
void session_changes_deinit(struct session_changes *changes);
// Count a wait in or out. Changes are not recorded while there are no waits.
void session_changes_want(struct session_changes *changes);
void session_changes_unwant(struct session_changes *changes);
size_t session_changes_wanted(struct session_changes *changes);
// Records a changed session; 0: any may have changed. Returns whether there are waits. Thread: any.
bool session_changes_add(struct session_changes *changes, uint64_t id);
// Calls `visit` for each recorded session, and empties the list. If any session may have changed,
// visits none and returns false.
bool session_changes_take(struct session_changes *changes,
                          void (*visit)(void *context, uint64_t id), void *context);
