// SPDX-License-Identifier: Apache-2.0
// Creates and frees the shared parts.
#include "edge/lobby.h"

#include <stdlib.h>

#include "base/memory.h"
#include "edge/admission.h"

struct lobby *lobby_start(const struct lobby_limits *limits)
{
    struct lobby *lobby = memory_zalloc(sizeof *lobby);

    lobby->limits = *limits;
    lobby->admission = admission_new(limits->connections, limits->connections_per_address);
    lobby->hangups = hangups_new();
    lobby->budget.limit = limits->memory_bytes;
    rates_init(&lobby->rates);
    lobby->hub = hub_start(turns_join(&lobby->turns));
    return lobby;
}

void lobby_drain(struct lobby *lobby)
{
    atomic_store(&lobby->draining, true);
    hub_drain(lobby->hub);
}

void lobby_stop(struct lobby *lobby)
{
    hub_stop(lobby->hub);
    hangups_free(lobby->hangups);
    admission_free(lobby->admission);
    rates_deinit(&lobby->rates);
    turns_deinit(&lobby->turns);
    free(lobby);
}
