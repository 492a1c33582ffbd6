// SPDX-License-Identifier: Apache-2.0
// The part of the model that knows the values of counters.
#pragma once

#include "storage/command/command.h"
#include "tests/sim/world.h"

#define COUNTER_LINE "41\n" // a number with a line end; no other value of a client equals it

struct counter_model {
    int64_t sum; // the stored number plus all increments
    bool line;   // the value has a line end
};

// Follows a successful PUT of the znode. Fails the run if an addition has the wrong sum, or should
// have been refused.
void counter_model_put(struct counter_model *counter, struct world *world, uint32_t format,
                       const struct op *op, const struct op_result *done);
// Fails the run if an addition was refused although the format allows every value of the clients.
void counter_model_check(struct world *world, uint32_t format, const struct result *result);
