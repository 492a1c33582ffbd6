// SPDX-License-Identifier: Apache-2.0
// Adapts the options to the resource limits of the process.
#pragma once

#include "server/config/options.h"

// Raises the limit on file descriptors to its maximum, and lowers --max-connections if there are
// still too few. Derives --max-connections and --max-bodies-bytes from the memory limit unless they
// are set. Errors: USAGE, with a message, if there are too few descriptors for any node or too
// little address space for --map-size. Thread: main, before the node starts.
enum error limits_fit(struct options *options, struct failure *failure);
