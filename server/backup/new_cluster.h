// SPDX-License-Identifier: Apache-2.0
// Makes the data directory of a new cluster of one from a state that the caller fills: restore and
// adopt use it. The directory holds a file "restoring" until it is complete. No node starts from
// such a directory, and the next restore or adopt may use it again.
#pragma once

#include "paxos/types.h"
#include "server/options.h"
#include "storage/durable/disk.h"
#include "storage/state/state.h"

// Files that adopt leaves in the live directory, because clients wait for the next step:
#define PREPARED_STATE "prepared.mdb" // for the next adopt
#define FIRST_STATE    "first.mdb" // for the first start, which then need not load the checkpoint

enum { NEW_CLUSTER_TRACES = 3 };

struct new_cluster {
    struct state *state; // empty at first
    // Private:
    const struct options *options;
    struct failure *failure;
    struct disk *disk;
    struct identity identity;
    bool marked;                      // this process has written the marker
    char *traces[NEW_CLUSTER_TRACES]; // directories and files that this process has made
};

// Refuses a directory that is not complete. Errors: FOREIGN, IO with a sentence.
enum error new_cluster_require_complete(struct disk *disk, struct failure *failure);

// The only voter: the number that a node with these options expects in its directory.
struct paxos_members new_cluster_members(const struct options *options);

// Takes options->data_dir, which must be blank or incomplete. The sentences of this call and of
// later ones go to `failure`. Ownership: new_cluster_close, after an error too.
enum error new_cluster_open(struct new_cluster *cluster, const struct options *options,
                            struct failure *failure);
// Makes the state durable and completes the directory.
enum error new_cluster_write(struct new_cluster *cluster);
// `undo`: leaves the directory as new_cluster_open found it. It must be false after
// new_cluster_write. A zeroed cluster is allowed.
void new_cluster_close(struct new_cluster *cluster, bool undo);
