// SPDX-License-Identifier: Apache-2.0
// Checks the options that name files and directories, before anything opens or creates them.
// `setting` is the name of the option or its variable, for messages.
#pragma once

#include <stdbool.h>

#include "base/failure.h"

// Returns whether the value of an option for keys and secrets is plainly the name of a file. If it
// is not, it may be the secret itself, and no message may contain it.
bool path_may_be_shown(const char *path);
// Keeps symbolic links, because their targets may change. Ownership: free.
char *path_absolute(const char *path);
// Checks a file that the node reads. After ERROR_OK, messages may contain the path.
// Errors: IO, with a message.
enum error path_check_input(const char *setting, const char *path, struct failure *failure);
// Checks a file or directory that is created if it is missing. Refuses a new name with debris
// (debris.h), and logs a warning for one that exists. Errors: IO, with a message.
enum error path_check_output(const char *setting, const char *path, struct failure *failure);
