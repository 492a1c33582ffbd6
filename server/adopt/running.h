// SPDX-License-Identifier: Apache-2.0
// Finds a ZooKeeper that still runs, as far as /proc shows it to this user.
#pragma once

#include "server/adopt/files.h"

// Errors: LOCKED with a sentence.
enum error server_require_stopped(const struct server_files *files, struct failure *failure);
