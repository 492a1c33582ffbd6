// SPDX-License-Identifier: Apache-2.0
// A thread that prepares the pages of the database while recovery fills it. The page faults of a large
// database take about as long as all the rest of recovery, and the other processors are idle then.
#pragma once

#include "storage/state/state.h"

struct prefault;

// The state must stay open until prefault_stop.
struct prefault *prefault_start(struct state *state);
// Gives back the pages that the database did not need.
void prefault_stop(struct prefault *prefault);
