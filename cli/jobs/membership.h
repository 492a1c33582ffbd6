// SPDX-License-Identifier: Apache-2.0
// The entry of `curlew join` in its group. It can leave and join again. Leaving takes a request,
// which runs on its own thread, so that an outage delays no signal.
#pragma once

#include <pthread.h>
#include <time.h>

#include "cli/jobs/lock_entry.h"

// Starts zeroed, except for the first two members.
struct membership {
    struct call *call;
    const struct lock_entry_spec *spec;

    struct lock_entry *entry; // NULL: not in the group, or leaving it
    bool leaving;             // `thread` is removing an entry, and uses the call
    pthread_t thread;
    struct timespec until; // membership_leave waits for the thread until then
};

// Starts to join or to leave the group, if that is a change. Returns false if joining must wait
// until the previous entry has left; call it again later then.
bool membership_set(struct membership *membership, bool wanted);
// Returns the state of the entry; LOCK_ENTRY_WAITS if there is none.
enum lock_entry_state membership_state(const struct membership *membership);
// Leaves the group, and waits up to 0.7 s for the cluster to confirm it. If `leaving` is still set
// afterwards, the call must not be used or freed.
void membership_leave(struct membership *membership);
