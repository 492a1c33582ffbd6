// SPDX-License-Identifier: Apache-2.0
// Hands a mutation to the backend and parks the request until it is answered.
#pragma once

#include "api/request.h"
#include "storage/command/command.h"

// Sets the parts of a command that come from the request's headers: user, session, lock tokens, and
// the Idempotency-Key with its identity and retention. Errors: BAD_HEADER.
enum error submit_prepare(struct request *request, struct command *command,
                          struct problem *problem);
// Submits an encoded command, clears `encoded` and parks the request. A large command also frees
// request->body. `finish` sets the reply once the backend has completed the command.
// If the command cannot be submitted, the reply is a problem.
void submit_command(struct request *request, struct buffer *encoded,
                    void (*finish)(struct request *request));
// Submits a ticket for a body of this size, and parks the request: see body_turn.h. Returns false
// if that is not possible, for a reason that the command will report.
bool submit_ticket(struct request *request, uint64_t bytes);
// Like submit_command, but prepares and encodes a command with the single operation `op`.
void submit_op(struct request *request, const struct op *op,
               void (*finish)(struct request *request));
// Like submit_op, but the command fails with LOCK_LOST and does nothing if the lock entry with the
// token `lock_entry` has ended. 0 means no such condition.
void submit_op_within(struct request *request, const struct op *op, uint64_t lock_entry,
                      void (*finish)(struct request *request));
// These return the command that the request submitted last, and its first operation. Both borrow
// from the submission.
struct command submit_last_command(const struct request *request);
struct op submit_last_op(const struct request *request);
// Sets Curlew-Not-Kept if the request's command was too large for the kept histories. Requires that
// the command has succeeded, and has changed `count` znodes, not counting the parents that it has
// created. UINT32_MAX stands for a piece of a larger change.
void submit_check_kept(struct request *request, uint32_t count);
