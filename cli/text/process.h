// SPDX-License-Identifier: Apache-2.0
// Runs other programs: editors, filters, and the command of `curlew watch`.
#pragma once

#include <stdbool.h>

#include "base/bytes.h"

enum { PROCESS_FAILED = 125 }; // the command could not be started; the status of env(1)

// Runs the NULL-terminated command and waits for it. `input` is its standard input, and `output`
// receives its standard output; with NULL it inherits ours. Returns its exit status as a shell
// reports it: 127 if the program does not exist, 128 + N for signal N.
int process_run(char *const *command, const struct buffer *input, struct buffer *output);
// Like process_run, for a shell command line. `first` becomes $1, and may be NULL.
int process_shell(const char *line, const char *first, const struct buffer *input,
                  struct buffer *output);
// Replaces this process with the command. If that fails, reports it and exits as a shell would.
_Noreturn void process_replace(char *const *command, char *const *environment);
// Reaps all children that have ended: process 1 of a container inherits the orphans. From the first
// call on, process_run also reaps them while it waits. The caller must have no other children.
void process_reap_orphans(void);
