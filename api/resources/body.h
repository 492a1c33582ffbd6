// SPDX-License-Identifier: Apache-2.0
// The body of a request that is a small JSON object.
#pragma once

#include "api/json_reader.h"
#include "api/request.h"

struct body_form {
    const char *members[6]; // that it may have; NULL-terminated
    uint32_t values;        // at most so many containers, and as many scalars
    const char *too_many;   // says what to do about more
};

// Errors: BAD_JSON. Call json_free in every case.
enum error body_parse(const struct request *request, const struct body_form *form,
                      struct json_document **document, struct problem *problem);
