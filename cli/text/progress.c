// SPDX-License-Identifier: Apache-2.0
// While the line is shown, stderr is line buffered and holds the sequence that erases the line. So
// the next message erases it, whichever code prints that message.
#include "cli/text/progress.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"

enum { FIRST_NS = 1000000000, NEXT_NS = 100000000 };

static uint64_t due_ns; // when to draw next; 0: the clock has not started
static bool shown;

// A job in the background must not draw over the shell's prompt.
static bool may_draw(void)
{
    const char *kind = getenv("TERM");
    pid_t foreground = tcgetpgrp(STDERR_FILENO);

    return isatty(STDERR_FILENO) == 1 && (kind == NULL || strcmp(kind, "dumb") != 0) &&
           (foreground < 0 || foreground == getpgrp());
}

void progress_show(const char *format, ...)
{
    static char pending[BUFSIZ];
    uint64_t now_ns = clock_monotonic_ns();
    va_list arguments;

    if (due_ns == 0)
        due_ns = now_ns + FIRST_NS;
    if (now_ns < due_ns)
        return;
    due_ns = now_ns + NEXT_NS;
    if (!may_draw())
        return;
    if (!shown)
        setvbuf(stderr, pending, _IOLBF, sizeof pending);
    shown = true;
    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    fflush(stderr);
    fputs("\r\033[K", stderr);
}

// A task that was long enough to be shown continues without another delay.
void progress_end(void)
{
    if (shown) {
        fflush(stderr);
        setvbuf(stderr, NULL, _IONBF, 0);
    } else {
        due_ns = 0;
    }
    shown = false;
}
