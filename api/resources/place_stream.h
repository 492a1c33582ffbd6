// SPDX-License-Identifier: Apache-2.0
// A place that lasts as long as a connection: the reply to who takes a lock or joins a group.
#pragma once

#include "api/request.h"

struct place_settings {
    uint64_t token;                 // of the place, which lives with the session of that id
    struct session_binding binding; // of this stream, which the session has
    uint32_t timeout_ms;            // that the place is to have once it holds
    uint32_t grace_ms;
    uint64_t give_up_ns; // clock_monotonic_ns until which it waits; UINT64_MAX: for ever
    bool returned;       // its client had another stream, which may have told him that he holds
};

// Makes the reply such a stream. The session must exist.
void place_stream_open(struct request *request, const struct place_settings *settings);
