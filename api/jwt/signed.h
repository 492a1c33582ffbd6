// SPDX-License-Identifier: Apache-2.0
// A JWT in its compact form (RFC 7519), taken apart. Nothing in it is verified.
#pragma once

#include "api/wire/json_reader.h"
#include "base/bytes.h"

// For the JSON of tokens, key sets and rules.
extern const struct json_limits jwt_json_limits;

enum jwt_algorithm { JWT_RS256, JWT_ES256, JWT_UNKNOWN };

// A zeroed struct can be passed to signed_jwt_deinit.
struct signed_jwt {
    enum jwt_algorithm algorithm;
    const char *key_id;         // empty: none
    struct json_object *claims; // an object
    const char *text;           // borrowed; the signature covers its first `signed_length` bytes
    size_t signed_length;
    struct buffer signature;
    struct json_document *documents[2]; // the header and the claims
};

enum jwt_algorithm jwt_algorithm_of(const char *name);
// Call signed_jwt_deinit after an error too. Errors: UNAUTHENTICATED.
enum error signed_jwt_parse(const char *text, size_t length, struct signed_jwt *jwt,
                            struct problem *problem);
void signed_jwt_deinit(struct signed_jwt *jwt);
// Checks that the JWT is valid at `now_ms`, and sets *expires_ms. Errors: UNAUTHENTICATED.
enum error signed_jwt_check_times(const struct signed_jwt *jwt, uint64_t now_ms,
                                  uint64_t *expires_ms, struct problem *problem);
