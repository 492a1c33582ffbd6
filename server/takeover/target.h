// SPDX-License-Identifier: Apache-2.0
// Prepares the data directory of the new node, and arms it.
#pragma once

#include "server/config/options.h"
#include "server/takeover/order.h"

// Stores the order in node->data_dir. Errors, with a message: FOREIGN if the directory has a
// cluster or unrelated files; LOCKED, CORRUPT, IO, DISK_FULL.
enum error target_arm(const struct options *node, const struct order *order,
                      struct failure *failure);
