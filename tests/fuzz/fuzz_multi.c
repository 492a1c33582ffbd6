// SPDX-License-Identifier: Apache-2.0
// Fuzz target: JSON bodies of a multi. Every parsed op must be one that the state machine knows,
// and every refusal must give a reason.
#include <stdint.h>

#include "api/resources/znodes/multi_parse.h"
#include "base/assert.h"
#include "storage/command/acl.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_op(const struct multi *multi, const struct multi_op *op)
{
    bool read = op->type == MULTI_GET || op->type == MULTI_CHILDREN;

    ASSERT(read == multi->reads);
    ASSERT(op->op.path != NULL);
    ASSERT((op->op.data == NULL) == (op->op.data_length == 0));
    if (!read)
        ASSERT(op_subject(op->op.type) == ON_ZNODE &&
               op_entry(op->op.type)->multi_since != OP_ALONE);
    ASSERT(acl_plausible(op->op.acl));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct principal principal = {.requester.kind = REQUESTER_OPEN};
    static const struct multi_limits limits = {
        .json_depth = 8, .ops = 16, .value_bytes = 1000, .principal = &principal};
    struct problem problem = {0};
    struct multi multi;

    enum error error = multi_parse(data, size, &limits, &multi, &problem);
    if (error != ERROR_OK)
        ASSERT(problem.error == error && problem.detail[0] != '\0');
    for (size_t i = 0; error == ERROR_OK && i < multi.count; i++)
        check_op(&multi, &multi.ops[i]);
    multi_free(&multi);
    return 0;
}
