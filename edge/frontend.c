// SPDX-License-Identifier: Apache-2.0
// Creates and frees the shared parts.
#include "edge/frontend.h"

#include <stdlib.h>

#include "base/memory.h"
#include "edge/clients/admission.h"

struct frontend *frontend_start(const struct frontend_limits *limits)
{
    struct frontend *frontend = memory_zalloc(sizeof *frontend);

    frontend->limits = *limits;
    frontend->admission = admission_new(limits->connections, limits->connections_per_address);
    if (limits->descriptors > 0)
        admission_limit_descriptors(frontend->admission, limits->descriptors);
    frontend->hangups = hangups_new();
    frontend->gradual_stop = gradual_stop_new();
    frontend->budget.limit = limits->memory_bytes;
    rates_init(&frontend->rates);
    frontend->hub = hub_start(busy_timers_join(&frontend->busy_timers));
    return frontend;
}

void frontend_drain(struct frontend *frontend)
{
    atomic_store(&frontend->draining, true);
    hub_drain(frontend->hub);
}

void frontend_stop(struct frontend *frontend)
{
    hub_stop(frontend->hub);
    gradual_stop_free(frontend->gradual_stop);
    hangups_free(frontend->hangups);
    admission_free(frontend->admission);
    rates_deinit(&frontend->rates);
    busy_timers_deinit(&frontend->busy_timers);
    free(frontend);
}
