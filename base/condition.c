// SPDX-License-Identifier: Apache-2.0
// Uses CLOCK_MONOTONIC, because a condition variable cannot use CLOCK_BOOTTIME as clock.h does.
#include "base/condition.h"

void condition_init(pthread_cond_t *condition)
{
    pthread_condattr_t attributes;

    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(condition, &attributes);
    pthread_condattr_destroy(&attributes);
}

struct timespec condition_after(uint64_t delay_ns)
{
    struct timespec until;

    clock_gettime(CLOCK_MONOTONIC, &until);
    delay_ns += (uint64_t)until.tv_nsec;
    until.tv_sec += (time_t)(delay_ns / 1000000000u);
    until.tv_nsec = (long)(delay_ns % 1000000000u);
    return until;
}
