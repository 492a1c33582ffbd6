// SPDX-License-Identifier: Apache-2.0
// What the changes of one znode have in common.
#pragma once

#include "api/request.h"
#include "storage/state/command.h"

// The operation on the znode of the path, with the body as its data.
struct op znode_op(const struct request *request, enum op_type type);
// Refuses a path that ends with a slash. Errors: BAD_PATH.
enum error znode_refuse_slash(const struct request *request, struct problem *problem);
// Sets what `parents` and `version` say.
void znode_take_query(const struct query *query, struct op *op);
// Explains why the submitted operation failed; for result_take.
void znode_explain(struct request *request, struct problem *problem);
// The reply to a create, a set or a put whose result is there.
void znode_written(struct request *request);
