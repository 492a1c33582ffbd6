// SPDX-License-Identifier: Apache-2.0
// Ends the process after an error that makes it unsafe to continue.
#pragma once

#include "base/errors.h"

enum { FATAL_EXIT_STATUS = 71 };

// Logs the reason, waits up to 500 ms for the log to be written, and ends the process without an
// orderly shutdown. After a failed write or flush, the page cache may hold data that never reached
// the disk. So nothing is retried, and the next start reads what is really on disk.
_Noreturn void fatal_exit(const char *what, enum error error);
// Like fatal_exit, for errors that a restart alone does not fix. `action`: what the operator must
// do.
_Noreturn void fatal_exit_with_action(const char *what, enum error error, const char *action);
// Like fatal_exit, with details that vary. They stay out of `what`, because people alert on it.
_Noreturn void fatal_exit_with_reason(const char *what, enum error error, const char *reason);
