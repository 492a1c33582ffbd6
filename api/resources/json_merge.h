// SPDX-License-Identifier: Apache-2.0
// JSON Merge Patch (RFC 7396).
#pragma once

#include "api/problem.h"
#include "base/bytes.h"

struct json_text {
    const void *data;
    size_t length;
};

// Merges `patch` into `value` and appends the result to `into`, pretty-printed if `value` contains
// a newline. The patch must be an object: null members are removed, objects are merged, and other
// members are replaced or added. `value` may be empty.
// Errors: BAD_JSON (the patch), WRONG_VALUE (the value).
enum error json_merge(struct json_text value, struct json_text patch, uint32_t depth,
                      struct buffer *into, struct problem *problem);
