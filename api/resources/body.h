// SPDX-License-Identifier: Apache-2.0
// Parses a request body that is a small JSON object.
#pragma once

#include "api/wire/json_reader.h"
#include "api/request.h"

struct body_form {
    const char *members[6]; // the allowed members; NULL-terminated
    uint32_t values;        // the limit for containers, and also for scalars
    const char *too_many;   // the error text for a body above that limit
};

// Parses the body and checks it against `form`. Call json_free even if it fails.
// Errors: BAD_JSON.
enum error body_parse(const struct request *request, const struct body_form *form,
                      struct json_document **document, struct problem *problem);
