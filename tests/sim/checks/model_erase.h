// SPDX-License-Identifier: Apache-2.0
// The part of the model that knows which values and changes HISTORY_ERASE has erased.
#pragma once

#include "tests/sim/world.h"
#include "storage/view/view.h"

struct erase_model {
    struct buffer erasures; // all executed erasures, as struct noted_erasure
    size_t compared;        // length of `erasures` at the last comparison
};

void erase_model_note(struct erase_model *model, const struct op *op, uint64_t zxid);
// After an erasure, fails the run if a history still has erased data, or lacks a value that was not
// erased.
void erase_model_compare(struct erase_model *model, struct world *world, struct view *view);
