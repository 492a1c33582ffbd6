// SPDX-License-Identifier: Apache-2.0
// `curlewd restore SOURCE...`: makes the data directory of a new cluster of one from a backup, or from
// those that have outlived their cluster. What goes on in it and what does not is said in storage/state/restart.h.
#pragma once

#include "paxos/types.h"
#include "server/options.h"

struct restore_source {
    const char
        *names[PAXOS_NODES_MAX]; // a backup ("-": standard input), or data directories of nodes
    size_t count;
    const char *lost;    // the value of --lost; NULL: not said
    bool without_tokens; // --without-tokens
    bool up_to_damage;   // --up-to-damage
};

// Restores the backup, or what the directories hold (survivors.h), to options->data_dir, which must be blank, and
// prints one line. Nothing is written when a backup is not whole. Returns the exit status.
int restore_run(const struct options *options, const struct restore_source *source);
