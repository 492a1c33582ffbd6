// SPDX-License-Identifier: Apache-2.0
// Uses _exit, because no exit handler may run after a fatal error.
#include "server/host/fatal.h"

#include <unistd.h>

#include "base/log.h"

#define RESTART "the process exits; fix the cause, then start it again"

_Noreturn void fatal_exit_with_action(const char *what, enum error error, const char *action)
{
    char quoted[LOG_QUOTED_MAX];

    log_write(LOG_ERROR, what, "error=%s action=%s", error_entry(error)->slug,
              log_quote(quoted, action));
    log_queue_drain();
    _exit(FATAL_EXIT_STATUS);
}

_Noreturn void fatal_exit(const char *what, enum error error)
{
    fatal_exit_with_action(what, error, RESTART);
}

_Noreturn void fatal_exit_with_reason(const char *what, enum error error, const char *reason)
{
    char quoted[LOG_QUOTED_MAX];

    log_write(LOG_ERROR, what, "error=%s reason=%s action=\"" RESTART "\"",
              error_entry(error)->slug, log_quote(quoted, reason));
    log_queue_drain();
    _exit(FATAL_EXIT_STATUS);
}
