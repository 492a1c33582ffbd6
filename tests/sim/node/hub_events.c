// SPDX-License-Identifier: Apache-2.0
// Compiles edge/hub/hub.c without its thread. hub_round runs one iteration of that thread's loop.
#include <pthread.h>

#ifndef HUB_SOURCE
#define HUB_SOURCE "edge/hub/hub.c"
#endif
#define pthread_create(thread, attributes, run, argument) ((void)(run), 0)
#define pthread_join(thread, result)                      (void)(thread)
#include HUB_SOURCE

#include "tests/sim/node/notifier.h"

int hub_round(struct hub *hub)
{
    bool running;

    atomic_store(&hub->signalled, false);
    bool read = scan(hub);
    take_sessions(hub);
    int timeout_ms = handle_deadlines(hub, &running);
    return !read && (timeout_ms < 0 || timeout_ms > RETRY_MS) ? RETRY_MS : timeout_ms;
}
