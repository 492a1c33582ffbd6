// SPDX-License-Identifier: Apache-2.0
// Finds values that are too large for the cluster, before the first change.
#pragma once

#include "cli/copy/merge.h"

enum { SIZES_VALUE_MAX = 2 << 20 }; // bytes; no node takes a larger value

// Names each value that the plan writes and the node would refuse. Changes nothing, and needs no
// permission to write.
enum status sizes_check(struct merge *merge);
