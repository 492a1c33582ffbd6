// SPDX-License-Identifier: Apache-2.0
// Failure messages for the operator: see failure.h.
#include "base/failure.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum error failure_set(struct failure *failure, enum error error, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(failure->text, sizeof failure->text, format, arguments);
    va_end(arguments);
    return error;
}

const char *failure_of_listening(int number)
{
    switch (number) {
    case EADDRINUSE:
        return "another process has this port, see `ss -ltnp`: stop it, or choose another port";
    case EADDRNOTAVAIL:
        return "this machine has no such address; `ip address` lists its addresses";
    case EACCES:
        return "ports below 1024 need root privileges: choose a higher port";
    default:
        return strerror(number);
    }
}
