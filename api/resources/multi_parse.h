// SPDX-License-Identifier: Apache-2.0
// The JSON body of a multi, checked and turned into ops.
#pragma once

#include "api/problem.h"
#include "base/bytes.h"
#include "storage/state/access.h"

enum multi_op_type {
    MULTI_CHECK,
    MULTI_CREATE,
    MULTI_SET,
    MULTI_DELETE,
    MULTI_SET_ACL,
    MULTI_GET,
    MULTI_CHILDREN
};

struct multi_op {
    enum multi_op_type type;
    struct op op; // for writes all of it, for reads the path; strings point into the document
    struct buffer decoded; // the data, if it came as base64; owned
    struct buffer list;    // the access list; owned
};

struct multi {
    struct json_document *document; // keeps the strings
    struct multi_op *ops;           // owned
    size_t count;
    bool reads; // all ops read; else all write
};

struct multi_limits {
    uint32_t json_depth;
    uint32_t ops;
    uint32_t value_bytes; // of one op
    uint64_t container_retention_ms;
    const struct principal *asker; // whom "auth" in an access list means
};

// Errors: BAD_JSON, BAD_ARGUMENTS, INVALID_ACL, BODY_TOO_LARGE; multi_free in every case.
enum error multi_parse(const void *text, size_t length, const struct multi_limits *limits,
                       struct multi *multi, struct problem *problem);
// Leaves the multi empty.
void multi_free(struct multi *multi);
const char *multi_op_name(enum multi_op_type type);
// The name of a write, from its enum op_type.
const char *multi_write_name(uint8_t type);
