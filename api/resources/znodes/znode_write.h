// SPDX-License-Identifier: Apache-2.0
// Helpers shared by the handlers that write a single znode.
#pragma once

#include "api/request.h"
#include "storage/command/command.h"

// Returns an operation on the request's path, with the body as its data.
struct op znode_op(const struct request *request, enum op_type type);
// Refuses a path that ends with a slash. Errors: BAD_PATH.
enum error znode_refuse_slash(const struct request *request, struct problem *problem);
// Applies ?parents and ?version to `op`.
void znode_take_query(const struct query *query, struct op *op);
// Explains why the submitted operation failed; for result_take.
void znode_explain(struct request *request, struct problem *problem);
// Replies with the result of a completed create, set or put.
void znode_written(struct request *request);
