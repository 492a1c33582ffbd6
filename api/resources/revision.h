// SPDX-License-Identifier: Apache-2.0
// Read-modify-write requests. The write succeeds only if what was read is unchanged; otherwise the
// handler reads again and retries. The command has `tries` set, so that only a success is stored
// under its Idempotency-Key.
#pragma once

#include "api/request.h"
#include "storage/command/command.h"

// Sets one deadline for all commands of the request. Errors: BAD_HEADER.
enum error revision_begin(struct request *request, struct problem *problem);
// As read_then, but the session is checked only when the write is executed, because a client whose
// session has ended may still ask for the outcome of a key.
void revision_read(struct request *request, read_answer answer);
// As submit_prepare, and also looks up the Idempotency-Key. Returns OK if the request is a retry;
// request->result is then the stored result. Returns MISSING if there is no stored result.
// Errors: those of submit_prepare, KEY_REUSED, CORRUPT.
enum error revision_prepare(struct request *request, struct view *view, struct command *command,
                            struct problem *problem);
// As submit_command, but keeps the request's body for the next attempt.
void revision_submit(struct request *request, struct buffer *encoded, request_step finish);
// Retries after a conflict with another write: calls the `answer` of revision_read with a view that
// includes that write. After the deadline it replies with a problem instead.
void revision_again(struct request *request);
