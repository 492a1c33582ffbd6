// SPDX-License-Identifier: Apache-2.0
// The thread that brings lagging peers up to date and receives checkpoints (server/catchup/errands.h). Reading and
// writing files for a peer waits for nobody but the disk.
#pragma once

#include "server/catchup/errands.h"

struct courier;

// The ports are called by the courier's thread. A disk that fails ends the process (exit status 71).
struct courier *courier_start(const struct transfer_settings *settings,
                              const struct transfer_ports *ports);
// NULL is allowed.
void courier_stop(struct courier *courier);

// Queues a copy of the errand and of its frame, or drops them: see errands_add. Thread: the core
// loop.
void courier_add(struct courier *courier, const struct errand *errand, const void *data);
