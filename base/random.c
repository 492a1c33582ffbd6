// SPDX-License-Identifier: Apache-2.0
// getrandom() waits until the kernel's pool is ready, and then never returns a short read for up to
// 256 bytes.
#include "base/random.h"

#include <sys/random.h>

#include "base/assert.h"

enum { GETRANDOM_WHOLE_MAX = 256 };

void random_bytes(void *into, size_t length)
{
    ASSERT(length <= GETRANDOM_WHOLE_MAX);
    ssize_t got = getrandom(into, length, 0);
    ASSERT(got == (ssize_t)length);
}

uint64_t random_u64(void)
{
    uint64_t value;

    random_bytes(&value, sizeof value);
    return value;
}
