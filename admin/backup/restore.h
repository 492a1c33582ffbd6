// SPDX-License-Identifier: Apache-2.0
// `curlewd restore SOURCE...`: creates the data directory of a new one-node cluster from a backup,
// or from the surviving data directories of a lost cluster. storage/state/restart.h says what
// carries over and what does not.
#pragma once

#include "paxos/types.h"
#include "server/config/options.h"

struct restore_source {
    const char *names[PAXOS_NODES_MAX]; // a backup ("-": standard input), or data directories
    size_t count;
    const char *lost;    // the value of --lost; NULL: not given
    bool without_tokens; // --without-tokens
    bool up_to_damage;   // --up-to-damage
};

// Restores a backup, or the contents of data directories (survivors.h), to options->data_dir, which
// must be empty or incomplete (new_cluster.h). Prints a summary. Writes nothing there if the backup
// is truncated or damaged. Returns the exit status.
int restore_run(const struct options *options, const struct restore_source *source);
