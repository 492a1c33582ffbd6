// SPDX-License-Identifier: Apache-2.0
// The machine's clocks. The core never reads them: it gets the time as part of its inputs.
#pragma once

#include <stdint.h>

#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S  UINT64_C(1000000000)

// Returns nanoseconds of a clock that is never set and also counts suspend. Use it for durations.
uint64_t clock_monotonic_ns(void);
// Returns milliseconds since 1970-01-01 UTC. This clock can be set, so it may jump.
uint64_t clock_wall_ms(void);
