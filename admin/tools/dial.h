// SPDX-License-Identifier: Apache-2.0
// Connects a subcommand to a node.
#pragma once

#include <stdbool.h>

#include "base/failure.h"

// Tries every address of the host. The socket blocks, but the attempt and each later call on it end
// after 3 s. Errors: IO, with a message. Ownership: close.
enum error dial(const char *host, const char *port, int *fd, struct failure *failure);
// Returns whether the host is an address, or a name that has one.
bool dial_resolves(const char *host);
