// SPDX-License-Identifier: Apache-2.0
// Shows the plan of a merge, and what came of it. It prints paths, and never values.
#pragma once

#include "cli/copy/merge.h"

// Prints at most `most` differences: values, then deletions, then access lists. Returns their total
// number.
size_t plan_print(struct merge *merge, FILE *to, size_t most);
// Prints the whole plan on standard output. Fails if the plan cannot judge all znodes.
enum status plan_print_for_review(struct merge *merge);
// Lists the changes that were made on standard error. `status` is the result of sending them.
void plan_print_done(struct merge *merge, enum status status);
