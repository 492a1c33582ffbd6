// SPDX-License-Identifier: Apache-2.0
// The format follows RFC 3339.
#include "base/timestamp.h"

#include <stdio.h>
#include <time.h>

void timestamp_write(char into[TIMESTAMP_MAX])
{
    struct timespec now;
    struct tm parts;

    clock_gettime(CLOCK_REALTIME, &now);
    gmtime_r(&now.tv_sec, &parts);
    size_t length = strftime(into, TIMESTAMP_MAX, "%Y-%m-%dT%H:%M:%S", &parts);
    snprintf(into + length, TIMESTAMP_MAX - length, ".%03ldZ", now.tv_nsec / 1000000);
}
