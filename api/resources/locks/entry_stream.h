// SPDX-License-Identifier: Apache-2.0
// The streamed reply to a client that takes a lock or joins a group. Its entry lasts as long as the
// connection.
#pragma once

#include "api/request.h"

struct entry_settings {
    uint64_t token;                 // the entry's token, which is also the id of its session
    struct session_binding binding; // the session's binding to this stream
    uint32_t timeout_ms;            // the session's timeout once the entry holds the lock
    uint32_t grace_ms;
    uint64_t give_up_ns; // when to stop waiting, in clock_monotonic_ns; UINT64_MAX: never
    // When this request submitted the entry's creation; 0 if an earlier request has created it.
    uint64_t submitted_ns;
    // The client has reconnected, and its earlier stream may have granted it the lock.
    bool reconnected;
    bool can_move; // the client has an Idempotency-Key, so it can reconnect to any node
};

// Turns the reply into such a stream. The session must exist.
void entry_stream_open(struct request *request, const struct entry_settings *settings);
