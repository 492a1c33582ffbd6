// SPDX-License-Identifier: Apache-2.0
// A temporary state for subcommands that must leave no files behind.
#pragma once

#include "storage/state/state.h"

// Like state_open, but in $TMPDIR. The files are unlinked, so they disappear however the process
// ends.
enum error scratch_state_open(uint64_t map_bytes, struct state **state, struct failure *failure);
// Removes the files of a directory, and then the directory. Failures are ignored.
void scratch_remove(const char *directory);
