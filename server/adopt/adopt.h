// SPDX-License-Identifier: Apache-2.0
// `curlewd adopt DIR...`: makes the data directory of a new cluster of one from the files of a
// stopped ZooKeeper, with its sessions. Clients then reconnect as after a short network failure.
// ZooKeeper's files are only read.
#pragma once

#include "server/options.h"

enum { ADOPT_SERVERS_MAX = 16 };

struct adopt_request {
    const char *directories[ADOPT_SERVERS_MAX]; // the dataDir of each server
    size_t count;
    const char *log_directories[ADOPT_SERVERS_MAX]; // in the same order
    size_t log_count;                               // 0 or `count`
    bool prepare;      // reads a running server, so that the next run has little to read
    bool dry_run;      // reads a running server, and writes nothing
    bool leave_out;    // goes on without what cannot be kept
    bool stopped_last; // the operator says that a directory has every acknowledged write
};

// A refusal leaves options->data_dir as it was. Returns the exit status.
int adopt_run(const struct options *options, const struct adopt_request *request);
