// SPDX-License-Identifier: Apache-2.0
// The lock is never held during a call on a file, so the core loop may take it.
#include "base/credentials/reloads.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "base/clock.h"
#include "base/memory.h"

struct reload {
    LIST_ENTRY(reload) link;
    const void *owner;
    char *reason;
    uint64_t from_ns;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static LIST_HEAD(, reload) failures;

// Requires the lock.
static void forget(const void *owner)
{
    struct reload *reload = LIST_FIRST(&failures);

    while (reload != NULL && reload->owner != owner)
        reload = LIST_NEXT(reload, link);
    if (reload == NULL)
        return;
    LIST_REMOVE(reload, link);
    free(reload->reason);
    free(reload);
}

void reloads_fail(const void *owner, const char *reason, uint64_t after_ms)
{
    struct reload *reload = memory_alloc(sizeof *reload);

    *reload = (struct reload){.owner = owner,
                              .reason = memory_string(reason),
                              .from_ns = clock_monotonic_ns() + after_ms * 1000000};
    pthread_mutex_lock(&lock);
    forget(owner);
    LIST_INSERT_HEAD(&failures, reload, link);
    pthread_mutex_unlock(&lock);
}

void reloads_clear(const void *owner)
{
    pthread_mutex_lock(&lock);
    forget(owner);
    pthread_mutex_unlock(&lock);
}

size_t reloads_visit(void (*visit)(void *context, const char *reason), void *context)
{
    const struct reload *reload;
    size_t count = 0;

    pthread_mutex_lock(&lock);
    LIST_FOREACH (reload, &failures, link) {
        if (reload->from_ns > clock_monotonic_ns())
            continue;
        count++;
        if (visit != NULL)
            visit(context, reload->reason);
    }
    pthread_mutex_unlock(&lock);
    return count;
}
