// SPDX-License-Identifier: Apache-2.0
// A counter can have a line end only since format 20.
#include "tests/sim/checks/model_counter.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "storage/command/format.h"
#include "storage/command/sum.h"

#define DIFFERS(world, ...) world_fail(world, SIM_CORRECTNESS, "model", __VA_ARGS__)

void counter_model_put(struct counter_model *counter, struct world *world, uint32_t format,
                       const struct op *op, const struct op_result *done)
{
    int64_t added;

    if (op->data_length == strlen(COUNTER_LINE) &&
        memcmp(op->data, COUNTER_LINE, op->data_length) == 0)
        *counter = (struct counter_model){.sum = strtol(COUNTER_LINE, NULL, 10), .line = true};
    if ((op->flags & OP_ADDS) == 0)
        return;
    if (counter->line && format < FORMAT_20)
        DIFFERS(world, "%.*s has a line end, but was incremented in format %u",
                (int)op->path_length, op->path, format);
    ASSERT(sum_parse(op->data, op->data_length, &added));
    counter->sum += added;
    if (done->number != counter->sum)
        DIFFERS(world, "%.*s became %" PRId64 " at zxid %" PRIu64 ", but should be %" PRId64,
                (int)op->path_length, op->path, done->number, done->stat.mzxid, counter->sum);
}

void counter_model_check(struct world *world, uint32_t format, const struct result *result)
{
    if (result->error == ERROR_WRONG_VALUE && format >= FORMAT_20)
        DIFFERS(world, "an addition was refused after zxid %" PRIu64, result->zxid);
}
