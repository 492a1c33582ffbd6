// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/jobs/membership.h"

enum { LEAVE_MS = 700 };
#define MS_NS 1000000l

static void *leave_entry(void *entry)
{
    lock_entry_leave(entry, true);
    return NULL;
}

static void start_leaving(struct membership *membership)
{
    struct timespec *until = &membership->until;

    if (membership->entry == NULL)
        return;
    clock_gettime(CLOCK_REALTIME, until);
    until->tv_nsec += LEAVE_MS * MS_NS;
    until->tv_sec += until->tv_nsec / (1000 * MS_NS);
    until->tv_nsec %= 1000 * MS_NS;
    membership->leaving =
        pthread_create(&membership->thread, NULL, leave_entry, membership->entry) == 0;
    if (!membership->leaving)
        lock_entry_leave(membership->entry, false);
    membership->entry = NULL;
}

bool membership_set(struct membership *membership, bool wanted)
{
    if (membership->leaving)
        membership->leaving = pthread_tryjoin_np(membership->thread, NULL) != 0;
    if (!wanted)
        start_leaving(membership);
    else if (membership->entry == NULL && !membership->leaving)
        membership->entry = lock_entry_take(membership->call, membership->spec);
    return wanted == (membership->entry != NULL);
}

enum lock_entry_state membership_state(const struct membership *membership)
{
    return membership->entry != NULL ? lock_entry_state(membership->entry) : LOCK_ENTRY_WAITS;
}

void membership_leave(struct membership *membership)
{
    start_leaving(membership);
    if (membership->leaving)
        membership->leaving =
            pthread_timedjoin_np(membership->thread, NULL, &membership->until) != 0;
}
