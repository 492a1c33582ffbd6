// SPDX-License-Identifier: Apache-2.0
// Measures the phases of a request, for the header Server-Timing (W3C Server Timing) and for the
// log line about a slow request.
//
// A write has three phases: `queue` until it is proposed or sent to the leader, `commit` until it
// is decided and durable on this node, and `execute` until it is executed. A read that waited has
// one phase, `barrier`.
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct request;

// Timestamps of a request (clock_monotonic_ns); 0 if it has not reached that point. The
// intermediate timestamps of a write are in its submission.
struct timing {
    uint64_t begun_ns;     // the head arrived
    uint64_t completed_ns; // the backend completed the wait or the write
    uint64_t replied_ns;   // the reply, or the head of a stream, was queued
};

enum { TIMING_MAX = 128 };

// Writes the value of Server-Timing. Returns false, and writes nothing, for a request that did not
// wait for the backend.
bool timing_header(const struct request *request, char into[TIMING_MAX]);
// Logs a slow request once its reply has been sent, at `sent_ns`. Skips requests that asked to
// wait. Writes at most 10 lines per second.
void timing_log(const struct request *request, uint64_t sent_ns);
