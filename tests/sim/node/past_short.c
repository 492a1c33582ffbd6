// SPDX-License-Identifier: Apache-2.0
// Compiles storage/state/past.c with a limit from the seed, so that kept histories fill up and drop
// their oldest changes.
#include "storage/state/history.h"
#include "tests/sim/world.h"

#ifndef PAST_SOURCE
#define PAST_SOURCE "storage/state/past.c"
#endif
#define PAST_CHANGES_MAX world_current->swarm.past_changes
#include PAST_SOURCE
