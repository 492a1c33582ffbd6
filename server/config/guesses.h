// SPDX-License-Identifier: Apache-2.0
// Finds the option that an unknown option or environment variable is meant to be.
#pragma once

#include <stdbool.h>

// Returns the one of `options`, which ends with NULL, that `name` probably means, or else NULL. All
// are spelt as on the command line, without the leading dashes.
const char *guess_option(const char *name, const char *const *options);
// Returns whether a CURLEW_ variable belongs to another program. `name` is without that prefix.
bool guess_is_for_others(const char *name, const char *value);
// Returns what follows CURLEW_ in a variable's name, or NULL. Also finds that prefix in small
// letters, as CURLEWD_, and after a byte order mark or "export ", which a settings file can leave.
const char *guess_after_prefix(const char *variable);
