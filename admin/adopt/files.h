// SPDX-License-Identifier: Apache-2.0
// The files of one ZooKeeper server: snapshots in dataDir/version-2, and logs in
// dataLogDir/version-2. Each file name contains a zxid: the last one before a snapshot began, or
// the first one of a log.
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
    char *directory;     // the dataDir, even if the operator named its version-2
    char *log_directory; // the dataLogDir; by default `directory`
    struct file_list snapshots;
    struct file_list logs; // at least one
    int64_t number;        // from myid; -1: there is none; -2: it has no number
    int64_t epoch;         // from currentEpoch; -1: the server was never in an ensemble
    uint64_t fingerprint;  // hash of the files' zxids, sizes and modification times
};

// Lists a server's files. `log_directory` may be NULL. Errors: MISSING, IO, CORRUPT, with a
// message. Ownership: server_files_deinit, even after an error.
enum error server_files_list(const char *directory, const char *log_directory,
                             struct server_files *files, struct failure *failure);
void server_files_deinit(struct server_files *files);
// Errors: LOCKED, with a message, if a file has changed since server_files_list.
enum error server_files_require_same(const struct server_files *files, struct failure *failure);

// How far a server's files go. The fields are compared in this order. A server that received its
// data as a snapshot may have no log for it.
struct server_rank {
    uint64_t epoch;
    uint64_t zxid;
    uint64_t logged;
};
// Errors: those of txn_log_read.
enum error server_rank_of(const struct server_files *files, struct server_rank *rank,
                          struct failure *failure);
bool server_rank_is_higher(struct server_rank a, struct server_rank b);

// Chooses the server with the newest data, as ZooKeeper's election does: by epoch, then by zxid. A
// former leader may have zxids that no other server has accepted.
// Errors: USAGE (a server is named twice), MISSING (no myid), and those of txn_log_read.
enum error server_files_choose(const struct server_files *servers, size_t count,
                               const struct server_files **chosen, struct failure *failure);

// Returns the number in a small file: -1 if the file does not exist, -2 if it is unreadable or has
// no number.
int64_t file_number(const char *directory, const char *name);

// Finds the zxid at which adopt would end; reads only the newest log that has a record.
// Errors: those of txn_log_read. `*zxid` then covers the records before the damage.
enum error server_files_last_zxid(const struct server_files *files, uint64_t *zxid,
                                  struct failure *failure);
