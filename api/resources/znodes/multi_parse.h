// SPDX-License-Identifier: Apache-2.0
// Validates the JSON body of a multi and converts it to operations.
#pragma once

#include "api/wire/problem.h"
#include "base/bytes.h"
#include "storage/state/access.h"

enum multi_op_type {
    MULTI_CHECK,
    MULTI_CREATE,
    MULTI_SET,
    MULTI_PUT,
    MULTI_DELETE,
    MULTI_SET_ACL,
    MULTI_MARK_UNFINISHED,
    MULTI_MARK_FINISHED,
    MULTI_GET,
    MULTI_CHILDREN
};

struct multi_op {
    enum multi_op_type type;
    struct op op;          // a read uses only the path; strings point into the document
    struct buffer decoded; // the data, if it came as base64; owned
    struct buffer list;    // the access list; owned
};

struct multi {
    struct json_document *document; // owns the strings
    struct multi_op *ops;           // owned
    size_t count;
    bool reads; // true: all operations read; false: all write
};

struct multi_limits {
    uint32_t json_depth;
    uint32_t ops;
    uint32_t value_bytes; // of one op
    uint64_t container_retention_ms;
    const struct principal *principal; // the user that "auth" in an access list refers to
};

// Parses the body into `multi`. Call multi_free even if it fails.
// Errors: BAD_JSON, BAD_ARGUMENTS, INVALID_ACL, BODY_TOO_LARGE.
enum error multi_parse(const void *text, size_t length, const struct multi_limits *limits,
                       struct multi *multi, struct problem *problem);
// Frees the contents and leaves `multi` empty.
void multi_free(struct multi *multi);
const char *multi_op_name(enum multi_op_type type);
// Returns the JSON name of a write operation. `type` is an enum op_type.
const char *multi_write_name(uint8_t type);
