// SPDX-License-Identifier: Apache-2.0
// Reports a broken invariant and stops the process immediately. A process with a broken invariant
// must not vote, reply or write again.
#include "base/assert.h"

#include <execinfo.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/line_queue.h"

enum { FRAMES_MAX = 32, REPORT_TIMEOUT_S = 1 };

static _Atomic(struct line_queue *) log_lines;

void assert_drain_first(struct line_queue *log)
{
    log_lines = log;
}

_Noreturn void assert_failed(const char *expression, const char *file, int line,
                             const char *function)
{
    void *frames[FRAMES_MAX];

    alarm(REPORT_TIMEOUT_S); // ends the process even if standard error blocks
    if (log_lines != NULL)
        line_queue_drain(log_lines);
    fprintf(stderr, "level=fatal msg=\"assertion failed\" expression=\"%s\" at=%s:%d function=%s\n",
            expression, file, line, function);
    fflush(stderr);
    backtrace_symbols_fd(frames, backtrace(frames, FRAMES_MAX), STDERR_FILENO);
    abort();
}
