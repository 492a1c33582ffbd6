// SPDX-License-Identifier: Apache-2.0
// What the first line of a connection asks for, before the HTTP library has seen it. Streams and long polls are suspended
// for long, and the library walks all suspended connections of a daemon whenever it resumes one; so they get workers of
// their own. On a reused connection they stay with its worker, and thousands of them make every
// write that is resumed there more expensive.
#pragma once

#include "edge/protocol.h"

enum first_line {
    FIRST_LINE_USUAL = FIRST_UNKNOWN + 1,
    FIRST_LINE_PROBES, // asks whether the process lives
    FIRST_LINE_WAITS,  // will be held for long
    FIRST_LINE_WATCHES, // the same, by an EventSource perhaps, which gives up for good on any status but 200
};

// For struct protocol: one of those, or FIRST_PARTIAL.
int first_line_judge(const char *bytes, size_t length);
