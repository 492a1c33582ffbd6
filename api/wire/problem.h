// SPDX-License-Identifier: Apache-2.0
// The error of a request, before it becomes a reply (RFC 9457): a row of the error table and the
// details of this case.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/wire/json_writer.h"
#include "base/errors.h"

enum { PROBLEM_DETAIL_MAX = 512 };

struct problem {
    enum error error;
    char detail[PROBLEM_DETAIL_MAX]; // a sentence without a full stop; if empty, the title is used
    bool in_doubt;                   // the outcome is unknown, whatever the error
    const char *path;                // znode concerned, borrowed; NULL when there is none
    size_t path_length;
    // The `current_` fields describe the znode. Set if a precondition failed, or an ephemeral znode
    // blocks a create.
    bool has_current;
    int32_t current_version;
    uint64_t current_mzxid;
    uint64_t current_owner; // 0: not reported
    const char *user;       // the user who lacks permission, borrowed; NULL for other errors
    const char *has;        // level_name of the level that the user has at `path`
    const char *needs;      // level_name of the level needed
};

// Sets the error and the detail, and returns `error`, so that a check can `return
// problem_set(...)`. A detail that is too long is truncated.
enum error problem_set(struct problem *problem, enum error error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

// Names one of the paths that the query lists. A relative path is left out, because it is no znode.
void problem_name_path(struct problem *problem, const char *path);

// Writes the members that all problems share into an object that the caller has opened. The caller
// may add members of its own.
void problem_write(struct json_writer *json, const struct problem *problem, uint64_t zxid,
                   const char *request_id);
// Writes type, title, status, code, outcome and retryable of a row of the error table, into an
// object that the caller has opened.
void problem_write_kind(struct json_writer *json, enum error error);
// Returns whether the error refuses a client for its credential or its rights.
static inline bool problem_is_refusal(enum error error)
{
    return error == ERROR_UNAUTHENTICATED || error == ERROR_NO_AUTH;
}
