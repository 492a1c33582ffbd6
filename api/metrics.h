// SPDX-License-Identifier: Apache-2.0
// The API's request metrics, and GET /metrics, which serves them together with the backend's.
// Labels come from small fixed sets: never a path, a session or an address.
#pragma once

#include "api/wire/problem.h"
#include "api/route.h"
#include "base/exposition.h"

struct request;

enum request_result {
    RESULT_DONE,    // status below 400
    RESULT_REFUSED, // 4xx: client error
    RESULT_FAILED,  // 5xx: server error
    RESULT_COUNT
};

struct api_metrics {
    struct histogram requests[KIND_COUNT][RESULT_COUNT];
    struct counter submissions_failed[ERROR_COUNT]; // submissions without a result, by error
    struct counter replays;        // stored Idempotency-Key outcomes that were replayed
    struct counter events;         // written to streams
    struct counter resets;         // streams that restarted with a snapshot
    struct counter long_reads;     // reads that left their worker
    struct counter object_builds;  // walks for view=object that have begun
    struct counter opened, closed; // client connections
    struct counter streams_opened, streams_closed; // of HTTP/2
    struct counter refused;                        // connections and streams refused by a limit
    atomic_uint_fast64_t lock_waiters;             // streams of entries that other entries block
    atomic_uint_fast64_t backup_s; // Unix time when a backup was last read to its end
};

// Counts a request that has its reply. Thread: any.
void metrics_replied(const struct request *request);
