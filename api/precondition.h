// SPDX-License-Identifier: Apache-2.0
// Parses the request headers that control whether and how a mutation happens: If-Match,
// If-None-Match, Idempotency-Key, Curlew-Lock, Prefer (RFC 9110 section 13, RFC 7240).
#pragma once

#include "api/wire/headers.h"
#include "api/wire/problem.h"
#include "storage/command/command.h"

// Sets the op's flags and match list from If-Match and If-None-Match. Errors: BAD_HEADER.
enum error precondition_parse(const struct headers *headers, struct op *op,
                              struct problem *problem);
// Fails if If-Match or If-None-Match is present. For requests to which neither applies. Errors:
// BAD_HEADER.
enum error precondition_refuse(const struct headers *headers, struct problem *problem);
// Checks that the znode satisfies the If-Match header of a read, if there is one. Errors:
// BAD_HEADER, PRECONDITION_FAILED.
enum error precondition_read(const struct headers *headers, const struct stat_fields *stat,
                             struct problem *problem);
// Extracts the key, quoted or bare, from Idempotency-Key. *key points into the header, or is NULL
// if the header is absent. Errors: BAD_HEADER.
enum error idempotency_key_parse(const struct headers *headers, const uint8_t **key, size_t *length,
                                 struct problem *problem);
// Extracts up to 8 comma-separated tokens from Curlew-Lock. *count is 0 if the header is absent.
// Errors: BAD_HEADER.
enum error lock_tokens_parse(const struct headers *headers, uint64_t tokens[COMMAND_FENCE_MAX],
                             uint8_t *count, struct problem *problem);
// Sets *wait_ms from "Prefer: wait=SECONDS", limited to `max_ms`. Leaves it unchanged if there is
// no such preference. Ignores other preferences, as RFC 7240 requires. Errors: BAD_HEADER.
enum error prefer_wait_parse(const struct headers *headers, uint64_t max_ms, uint64_t *wait_ms,
                             struct problem *problem);
// Returns whether Prefer names this preference.
bool prefer_has(const struct headers *headers, const char *name);
