// SPDX-License-Identifier: Apache-2.0
// What both mechanisms share.
#include "zookeeper/sasl/mechanisms.h"

#include <stdarg.h>
#include <stdio.h>

void login_fail(struct login_result *result, enum login_outcome outcome, const char *format, ...)
{
    va_list arguments;

    result->outcome = outcome;
    va_start(arguments, format);
    vsnprintf(result->reason, sizeof result->reason, format, arguments);
    va_end(arguments);
}
