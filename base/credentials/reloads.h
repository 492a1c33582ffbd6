// SPDX-License-Identifier: Apache-2.0
// The files and key sets that this process has failed to read again. Their old content stays in
// use, so a withdrawal in them has no effect. The node's status and metrics show that. Thread: any.
#pragma once

#include <stddef.h>
#include <stdint.h>

// Sets the failure of `owner`, which is any address. It counts from `after_ms` on, so a caller can
// note a hang before it blocks.
void reloads_fail(const void *owner, const char *reason, uint64_t after_ms);
// Removes the failure of `owner`, if it has one.
void reloads_clear(const void *owner);
// Calls `visit` with the reason of each failure, unless it is NULL. Returns their number.
size_t reloads_visit(void (*visit)(void *context, const char *reason), void *context);

static inline size_t reloads_failing(void)
{
    return reloads_visit(NULL, NULL);
}
