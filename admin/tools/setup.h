// SPDX-License-Identifier: Apache-2.0
// `curlewd setup`: makes this machine a node of the cluster that a cluster key describes.
#pragma once

#include "server/config/options.h"

// Sets up and starts the service or, if `options` has --data-dir, prepares that directory and
// prints the node's variables. With `is_new`, the first host of the list gets a cluster of one. It
// may be interrupted at any point, and repeated. Returns the exit status.
int setup_run(const struct options *options, bool is_new);
