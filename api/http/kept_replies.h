// SPDX-License-Identifier: Apache-2.0
// A worker's cache of library responses, for reuse by replies of the same shape. The library makes
// three allocations for every header. Most headers are the same in all replies of a shape, so a
// cached response needs only the others updated.
#pragma once

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/http/reply_head.h"
#include "base/map.h"

struct kept_reply {
    struct map_link link; // used while the reply is in the cache
    struct reply_shape shape;
    struct MHD_Response *response;
    uint8_t body[]; // `shape.length` bytes, which `response` sends
};

struct kept_replies;

enum { KEPT_REPLY_BYTES_MAX = 2048 }; // longer bodies are not worth a copy

// Creates a cache. It has no lock, so only one worker may use it.
struct kept_replies *kept_replies_new(void);
// Frees the cache. Every reply that was taken must have been returned. NULL is allowed.
void kept_replies_free(struct kept_replies *kept);
// Takes a cached reply of this shape, or creates one without headers and sets *fresh. Returns NULL
// if the library cannot create it. The caller must overwrite the body.
struct kept_reply *kept_replies_take(struct kept_replies *kept, const struct reply_shape *shape,
                                     bool *fresh);
// Returns a reply to the cache. The library may still hold a reference, but will only drop it.
void kept_replies_give(struct kept_replies *kept, struct kept_reply *reply);
