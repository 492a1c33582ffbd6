// SPDX-License-Identifier: Apache-2.0
// Hands a mutation to the backend and parks the request until it is answered.
#pragma once

#include "api/request.h"
#include "storage/state/command.h"

// Sets the parts of a command that come from headers: key, identity, retention, actor, and who asks. Errors: BAD_HEADER.
enum error submit_prepare(struct request *request, struct command *command,
                          struct problem *problem);
// Submits an encoded command, empties its buffer and parks. `finish` makes the reply once the
// backend has completed it. shrinks: the command only deletes. Makes a problem if it cannot submit.
void submit_command(struct request *request, struct buffer *encoded, bool shrinks,
                    void (*finish)(struct request *request));
// A command of one operation, likewise, or a problem as the reply.
void submit_op(struct request *request, const struct op *op, bool shrinks,
               void (*finish)(struct request *request));
// The same, which does nothing and fails with LOCK_LOST once the place with that token has ended; 0: no such condition.
void submit_op_within(struct request *request, const struct op *op, uint64_t place, bool shrinks,
                      void (*finish)(struct request *request));
// The command that the request submitted last, and its first operation. Both borrow from the
// submission.
struct command submit_last_command(const struct request *request);
struct op submit_last_op(const struct request *request);
