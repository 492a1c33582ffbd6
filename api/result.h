// SPDX-License-Identifier: Apache-2.0
// From the result of a command to a problem that says what happened, with the actual values.
#pragma once

#include "api/request.h"
#include "storage/state/command.h"

// Opens what the backend answered. When there is no result, or an undecodable one, the reply
// becomes a problem and false is returned. Otherwise zxid and Idempotency-Replayed are set.
bool result_open(struct request *request, struct result *result);
// Likewise for a command of a single operation: how it ended, and what came of it, which is all zero if it was not executed.
bool result_open_single(struct request *request, enum error *error, struct op_result *outcome);
// Adds what a resource knows to a problem that has its error, but no detail.
typedef void (*result_explainer)(struct request *request, struct problem *problem);
// Takes the outcome of a single operation that succeeded. Otherwise it makes the reply a problem
// and returns false.
bool result_take(struct request *request, struct op_result *outcome, result_explainer explain);
// Fills a problem in for an op that failed with error; `outcome` is its result, NULL when the
// command failed before it was executed. The problem borrows the op's path. multi: the op was part
// of one, so that what only single requests can do is not recommended.
void result_explain(struct problem *problem, enum error error, const struct op *op,
                    const struct op_result *outcome, bool multi);
// Where an ephemeral was in the way of a create: adds whose it is.
void result_tell_owner(const struct request *request, struct problem *problem);
// If a quota has refused a multi: names the quota, because a multi can touch several.
void result_name_quota(const struct request *request, struct problem *problem);
