// SPDX-License-Identifier: Apache-2.0
// Condition variables whose timed waits are not affected when the wall clock is set.
#pragma once

#include <pthread.h>
#include <stdint.h>
#include <time.h>

void condition_init(pthread_cond_t *condition);
// Returns the deadline to pass to pthread_cond_timedwait for such a condition variable.
struct timespec condition_after(uint64_t delay_ns);
