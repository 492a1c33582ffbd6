// SPDX-License-Identifier: Apache-2.0
// Lists the headers of a reply, for both versions of HTTP. The server adds those of the connection:
// Date, Content-Length and the like.
#pragma once

#include "api/request.h"

// The length of a reply's body, and which of the usual headers it has.
struct reply_shape {
    size_t length;
    const char *content_type; // static text, or NULL
    bool etag;
    bool curlew_stat;
    bool raw;
    bool local;
    bool timed; // Server-Timing
    bool route; // Curlew-Route
    bool v1;    // under /v1/
};

// Receives the headers. `name` is static, and `value` is valid only during the call. It is NULL for
// a header that belongs to the shape, but has no value in this reply.
struct reply_head {
    void (*put)(void *context, const char *name, const char *value);
    void *context;
};

struct reply_shape reply_shape_of(const struct request *request);
void reply_head_all(struct reply_head head, const struct reply_shape *shape,
                    const struct request *request);

// Returns whether a reply with a body in memory has only the headers of the next two functions.
// None has until the node has its number, because X-Node is a common header.
bool reply_head_is_usual(const struct request *request);
// Lists the headers that all usual replies of one shape have in common.
void reply_head_common(struct reply_head head, const struct reply_shape *shape,
                       const struct request *request);
// Lists the headers that differ between them.
void reply_head_changing(struct reply_head head, const struct request *request);
