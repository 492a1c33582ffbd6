// SPDX-License-Identifier: Apache-2.0
// Logs why clients are refused, for clients that cannot be told in a reply. A client that retries
// does not fill the log, because each reason appears at most once a minute.
#pragma once

#include <stdatomic.h>

#include "edge/clients/client_address.h"

// One for each reason. All zero at first.
struct refusal_log {
    atomic_uint_fast64_t next_ns;  // no line is written before this time of clock_monotonic_ns
    atomic_uint_fast64_t left_out; // refusals since the last line
};

// Writes the warning `message` with client=, reason=, action= and left_out=, or only counts the
// refusal if the last line is less than a minute old. `reason` may contain external text. `action`
// says what the operator can do, and names the option. Thread: any.
void refusal_log_write(struct refusal_log *log, const struct client_address *client,
                       const char *message, const char *reason, const char *action);
