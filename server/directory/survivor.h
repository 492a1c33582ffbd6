// SPDX-License-Identifier: Apache-2.0
// The data directory of a node whose cluster is permanently lost. The directory is only read: the
// normal recovery runs on a copy.
#pragma once

#include "paxos/paxos.h"
#include "storage/durable/disk.h"
#include "storage/state/state.h"

struct survivor {
    const char *directory; // no node may be running in it
    char copy[4096];       // path for the copy; must not exist yet
    bool up_to_damage;     // accept a damaged journal up to the damage
    struct disk *disk;     // of the copy
    struct identity identity;
    bool members_known;    // the identity file is intact and names the initial members
    struct failure damage; // otherwise what is wrong with it; the journal then identifies the node
    struct paxos *paxos;   // the recovered core; NULL before recovery
};

// Copies the directory and finds out which node it belongs to. Set `directory`, `copy` and
// `up_to_damage` first, and zero the rest. Errors: LOCKED, CORRUPT, FOREIGN, MISSING, IO,
// DISK_FULL, with a message. Ownership: call survivor_close, even after an error.
enum error survivor_open(struct survivor *survivor, struct failure *failure);
// Removes the copy.
void survivor_close(struct survivor *survivor);
// Recovers the core, and executes the entries known to be decided into `state`, which must be
// empty. May be repeated. Errors: those of recovery_run.
enum error survivor_recover(struct survivor *survivor, struct state *state,
                            struct failure *failure);
// Executes the rest of the log into the state that survivor_recover loaded, because this log may
// hold an acknowledged write only as accepted. As a result, a write that got 504 may take effect.
enum error survivor_execute_rest(const struct survivor *survivor, struct state *state,
                                 struct failure *failure);
// Removes the copy that an interrupted restore left, if there is one.
void survivor_remove_copy(const char *path);
