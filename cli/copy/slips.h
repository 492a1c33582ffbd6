// SPDX-License-Identifier: Apache-2.0
// Notices a plan that suggests a slip in its source or target.
#pragma once

#include "cli/copy/merge.h"

// Warns of such a plan. Refuses it if it deletes znodes, the slip is likely, and no person can be
// asked.
enum status slips_check(struct merge *merge);
