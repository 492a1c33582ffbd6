// SPDX-License-Identifier: Apache-2.0
// Classifies a connection by its first request line, before the HTTP library sees it. Streams and
// long polls get their own workers, because one change can wake thousands of them. On a reused
// connection they stay with that connection's worker, where so many of them slow down writes.
#pragma once

#include "edge/protocol.h"

enum first_line {
    FIRST_LINE_USUAL = FIRST_UNKNOWN + 1,
    FIRST_LINE_PROBES, // GET /livez
    FIRST_LINE_WAITS,  // a request that stays open for a long time
    // A watch, perhaps by an EventSource, which never retries after a status other than 200.
    FIRST_LINE_WATCHES,
    FIRST_LINE_PREFACE, // HTTP/2, whose streams all stay with one worker for requests
};

// Returns an `enum first_line`, or FIRST_PARTIAL if more bytes are needed. For `struct protocol`.
int first_line_judge(const char *bytes, size_t length);
// The same for a node that also serves HTTP/2.
int first_line_judge_both(const char *bytes, size_t length);
