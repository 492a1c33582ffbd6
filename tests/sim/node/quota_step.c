// SPDX-License-Identifier: Apache-2.0
// Compiles storage/state/quota.c with a step size from the seed, so that even the small subtrees of
// a run are counted in several steps.
#include "storage/state/quota.h"
#include "tests/sim/world.h"

#ifndef QUOTA_SOURCE
#define QUOTA_SOURCE "storage/state/quota.c"
#endif
#define QUOTA_STEP_NODES world_current->swarm.quota_step
#include QUOTA_SOURCE
