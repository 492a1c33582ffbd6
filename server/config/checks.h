// SPDX-License-Identifier: Apache-2.0
// Checks the values of options beyond their types, and the options that depend on each other.
#pragma once

#include "server/config/options.h"

// Also parses `cluster_name`. Errors: USAGE, with a message that begins with the option's name if
// it is about a value.
enum error options_check_values(struct options *options, struct failure *failure);
