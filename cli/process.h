// SPDX-License-Identifier: Apache-2.0
// Other programs: editors, filters, and what a change sets going.
#pragma once

#include <stdbool.h>

#include "base/bytes.h"

enum { PROCESS_FAILED = 125 }; // it could not be started, as env(1) says

// Runs the command, which NULL ends, and waits for it. `input` is its standard input, NULL: ours. `output` takes its standard
// output, NULL: it is ours. Returns its exit status as a shell tells it: 127 if there is no such program, 128 and more for a
// signal.
int process_run(char *const *command, const struct buffer *input, struct buffer *output);
// Runs a line of a shell with these arguments behind it, as $1 and on.
int process_shell(const char *line, const char *first, const struct buffer *input,
                  struct buffer *output);
// Reaps all children that have ended: process 1 of a container inherits the orphans. From the first
// call on, process_run also reaps them while it waits. The caller must have no other children.
void process_reap_orphans(void);
