// SPDX-License-Identifier: Apache-2.0
// JSON Merge Patch (RFC 7396), for a value that people also read and edit.
#pragma once

#include "api/wire/problem.h"
#include "base/bytes.h"

enum { JSON_MERGE_DEPTH = 64 }; // the limit on nested objects and arrays, in value and patch

struct json_put_text {
    const void *data;
    size_t length;
};

// Merges `patch` into `value` and writes the result to `into`, which must be empty. The patch must
// be an object: null members are removed, objects are merged, and other members are replaced or
// added. Every byte that the patch does not change stays, and new text follows the layout around
// it.
//
// The value must be JSON, or nothing but white space. Unlike in the RFC, a whole number is refused,
// because it is a counter. The value may have a name twice, unless the patch has that member too.
// Errors: BAD_JSON (the patch), WRONG_VALUE (the value), BODY_TOO_LARGE (the result has more than
// `most` bytes). After an error, `into` is empty.
enum error json_merge(struct json_put_text value, struct json_put_text patch, size_t most,
                      struct buffer *into, struct problem *problem);
