// SPDX-License-Identifier: Apache-2.0
// Compiles storage/state/history.c with limits from the seed. With small limits, readers fall off
// the end of the history, and some values are too large for it.
#include "storage/state/history.h"
#include "tests/sim/world.h"

#ifndef HISTORY_SOURCE
#define HISTORY_SOURCE "storage/state/history.c"
#endif
#define HISTORY_ZXIDS_MAX world_current->swarm.history_zxids
#define HISTORY_BYTES_MAX world_current->swarm.history_bytes
#define HISTORY_DATA_MAX  world_current->swarm.history_data
#include HISTORY_SOURCE
