// SPDX-License-Identifier: Apache-2.0
// Finds the option that an unknown option or environment variable is meant to be.
#pragma once

#include <stdbool.h>

// Returns the one of `options`, which ends with NULL, that `name` probably means, or else NULL. All
// are spelt as on the command line, without the leading dashes.
const char *guess_option(const char *name, const char *const *options);
// Returns whether a CURLEW_ variable belongs to another program. `name` is without that prefix.
bool guess_is_for_others(const char *name, const char *value);
