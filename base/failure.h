// SPDX-License-Identifier: Apache-2.0
// A message that explains to the operator why something failed. It is mainly for startup, recovery,
// configuration and the offline tools; most other code returns just an `enum error`.
#pragma once

#include "base/errors.h"

struct failure {
    char text[640]; // one sentence, no newline; empty when nothing failed
};

// Formats the message and returns `error`, so that a caller can write `return failure_set(...)`.
enum error failure_set(struct failure *failure, enum error error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

// Explains an errno of bind or listen to the operator, with advice.
const char *failure_of_listening(int number);
