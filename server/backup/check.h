// SPDX-License-Identifier: Apache-2.0
// `curlewd check FILE`: whether a backup is whole, and what it holds.
#pragma once

enum {
    EXIT_USAGE = 64,
    EXIT_DAMAGED = 65, // it is no backup, or one that was cut off or damaged
    EXIT_NO_SOURCE = 66,
};

// Verifies every checksum of the backup ("-": standard input) and prints one line. Returns the exit status.
int check_run(const char *name);
