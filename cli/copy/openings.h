// SPDX-License-Identifier: Apache-2.0
// Finds the steps of a merge that leave data with less protection than it had.
#pragma once

#include "cli/copy/merge.h"

// Refuses a plan that copies a protected znode of the target to a path without an access list. That
// happens if a file was moved and its line of the access lists was not.
enum status openings_check(struct merge *merge);
// Names the openings on standard error. Returns how many znodes become open to all clients.
size_t openings_report(struct merge *merge);
