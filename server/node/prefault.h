// SPDX-License-Identifier: Apache-2.0
// A thread that prefaults the pages of the database while recovery fills it. The page faults of a
// large database take about as long as the rest of recovery, and the other processors are idle
// then.
#pragma once

#include "storage/state/state.h"

struct prefault;

// Starts the thread. `state` must stay open until prefault_stop.
struct prefault *prefault_start(struct state *state);
// Stops the thread and releases the pages that the database did not need.
void prefault_stop(struct prefault *prefault);
