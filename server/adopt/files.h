// SPDX-License-Identifier: Apache-2.0
// The files of one ZooKeeper server: dataDir/version-2 has the snapshots, and dataLogDir/version-2
// the logs. The name of each has a zxid: a snapshot's last, or a log's first.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/failure.h"

struct numbered_file {
    uint64_t zxid;
    char *path;
};

struct file_list {
    struct numbered_file *files; // oldest first
    size_t count;
};

struct server_files {
    const char *directory;     // as the operator has named it
    const char *log_directory; // the same; `directory` if there is no other
    struct file_list snapshots;
    struct file_list logs; // at least one
    int64_t number;        // from myid; -1: there is none
    int64_t epoch;         // from currentEpoch; -1: the server never was in an ensemble
    uint64_t fingerprint;  // of names, sizes and times
};

// `log_directory` may be NULL. Errors: MISSING, IO, CORRUPT with a sentence. Ownership:
// server_files_deinit, after an error too.
enum error server_files_list(const char *directory, const char *log_directory,
                             struct server_files *files, struct failure *failure);
void server_files_deinit(struct server_files *files);
// Errors: LOCKED with a sentence if a file has changed since server_files_list.
enum error server_files_require_same(const struct server_files *files, struct failure *failure);

// The server with the newest data, in the order by which ZooKeeper elects: the highest epoch, and
// then the highest zxid. A former leader may have zxids that no other server has accepted.
// Errors: USAGE (a server is named twice), and those of txn_log_read.
enum error server_files_choose(const struct server_files *servers, size_t count,
                               const struct server_files **chosen, struct failure *failure);

// The number in a small file; -1 if there is no such file, -2 if it has no number.
int64_t file_number(const char *directory, const char *name);
