// SPDX-License-Identifier: Apache-2.0
// `curlewd check FILE`: verifies a backup and prints a summary of it.
#pragma once

enum {
    EXIT_USAGE = 64,
    EXIT_DAMAGED = 65, // not a backup, truncated, damaged, or in an unknown format
    EXIT_NO_SOURCE = 66,
};

// Verifies every checksum of the backup ("-": standard input) and prints one line. Returns the exit
// status.
int check_run(const char *name);
