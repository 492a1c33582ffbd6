// SPDX-License-Identifier: Apache-2.0
// ASSERT checks an invariant of Curlew's own code, in every build. Never use it on input from a
// client, a peer or a disk: return an error instead.
#pragma once

struct line_queue;

// Registers the log's queue, so that its lines are written before the message of a failed ASSERT.
void assert_drain_first(struct line_queue *log);
// Prints the failed expression and ends the process.
_Noreturn void assert_failed(const char *expression, const char *file, int line,
                             const char *function);

#define ASSERT(expression)                                                                         \
    ((expression) ? (void)0 : assert_failed(#expression, __FILE__, __LINE__, __func__))

// Marks code that no input can reach.
#define UNREACHABLE() assert_failed("unreachable", __FILE__, __LINE__, __func__)
