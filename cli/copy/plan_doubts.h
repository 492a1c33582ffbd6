// SPDX-License-Identifier: Apache-2.0
// Notices a plan that suggests a slip in its source or target.
#pragma once

#include "cli/copy/merge.h"

// Warns of such a plan, and returns true for it.
bool plan_doubts_report(struct merge *merge);
