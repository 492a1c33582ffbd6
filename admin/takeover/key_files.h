// SPDX-License-Identifier: Apache-2.0
// Checks that the service's dynamic user can read the files with which clients are admitted. Unlike
// ZooKeeper's files (reach.h), the node needs them for good, so the operator must open them.
#pragma once

#include "server/config/options.h"

// `units` are the paths of the operator's drop-ins, separated by blanks. Succeeds if they change
// more than groups, because only a start can then tell. Errors: IO, with a message that says what
// to change.
enum error key_files_check(const struct options *node, const char *units, struct failure *failure);
