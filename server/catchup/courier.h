// SPDX-License-Identifier: Apache-2.0
// The catch-up thread: brings lagging peers up to date and receives checkpoints
// (server/catchup/errands.h). Its file I/O for peers waits only for the disk.
#pragma once

#include "server/catchup/errands.h"

struct courier;

// Starts the thread, which calls the ports. A disk failure ends the process (exit status 71).
struct courier *courier_start(const struct transfer_settings *settings,
                              const struct transfer_ports *ports);
// NULL is allowed.
void courier_stop(struct courier *courier);

// Queues a copy of the task and its frame, or drops them (see errands_add). Thread: the core loop.
void courier_add(struct courier *courier, const struct errand *errand, const void *data);
