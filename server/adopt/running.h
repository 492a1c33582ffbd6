// SPDX-License-Identifier: Apache-2.0
// Detects a ZooKeeper that is still running, as far as /proc shows it to this user.
#pragma once

#include "server/adopt/files.h"

// Errors: LOCKED, with a message, if the server is running.
enum error server_require_stopped(const struct server_files *files, struct failure *failure);
