// SPDX-License-Identifier: Apache-2.0
// Warns of options that are valid, but probably not what the operator means.
#pragma once

#include "server/config/options.h"

// Logs a warning for each risk of a node with these options.
void risks_log(const struct options *options);
// Does the same for the data directory, which must exist.
void risks_log_directory(const char *directory);
