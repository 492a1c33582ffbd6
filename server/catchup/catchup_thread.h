// SPDX-License-Identifier: Apache-2.0
// The catch-up thread: brings lagging peers up to date and receives checkpoints
// (server/catchup/catchup_tasks.h). It does the file I/O for that, so the core loop need not.
#pragma once

#include "server/catchup/catchup_tasks.h"

struct catchup_thread;

// Starts the thread, which calls the ports. A fatal error of catchup_tasks_run, such as a failed
// write, ends the process (exit status 71).
struct catchup_thread *catchup_thread_start(const struct transfer_settings *settings,
                                            const struct transfer_ports *ports);
// NULL is allowed.
void catchup_thread_stop(struct catchup_thread *catchup);

// Queues a copy of the task and its frame, or drops them (see catchup_tasks_add). Thread: the core
// loop.
void catchup_thread_add(struct catchup_thread *catchup, const struct catchup_task *task,
                        const void *data);
