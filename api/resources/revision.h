// SPDX-License-Identifier: Apache-2.0
// Changes that are made from what was read: written on condition that it is still so, and else made anew. The command of
// one has `tries` set, so that what is kept under its key is a success.
#pragma once

#include "api/request.h"
#include "storage/state/command.h"

// Sets one deadline for all commands of the request. Errors: BAD_HEADER.
enum error revision_begin(struct request *request, struct problem *problem);
// As read_then, but the session is checked only when the write is executed, because a client whose
// session has ended may still ask for the outcome of a key.
void revision_look(struct request *request, read_answer answer);
// As submit_prepare, and looks up the Idempotency-Key. OK: the request is a repetition, and has the
// stored result. MISSING: there is none yet. Errors: as submit_prepare; KEY_REUSED, CORRUPT.
enum error revision_prepare(struct request *request, struct view *view, struct command *command,
                            struct problem *problem);
// As submit_command; the body stays, for the next time.
void revision_submit(struct request *request, struct buffer *encoded, request_step finish);
// After another write came first: calls the `answer` of revision_look with a view that shows that
// write. If the time is over, the reply says so instead.
void revision_again(struct request *request);
