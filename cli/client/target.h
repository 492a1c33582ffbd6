// SPDX-License-Identifier: Apache-2.0
// Builds request targets such as "/v1/znodes/a%20b?view=stat".
#pragma once

#include "base/bytes.h"

// Sets the target to `resource` and the encoded path. Accepts a path as users type it: without a
// leading slash, or with trailing ones.
void target_path(struct buffer *target, const char *resource, const char *path);
// Appends the text, percent-encoded as the value of a query parameter.
void target_value(struct buffer *target, const char *text);
// Appends `name`, such as "&wait", and a duration. The API accepts nine digits, so a long one is
// rounded up to seconds.
void target_duration(struct buffer *target, const char *name, int64_t ms);
// Returns the buffer as a string, which is valid until the buffer changes.
const char *target_text(struct buffer *target);
