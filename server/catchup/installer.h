// SPDX-License-Identifier: Apache-2.0
// Manages the databases of a node: the one that it starts with, and those into which received
// checkpoints are loaded while the current one is still in use.
#pragma once

#include "server/host/kills.h"
#include "storage/durable/checkpoint.h"

enum { INSTALLER_TREES = 3 };

struct installer {
    struct disk *disk;
    const struct identity *identity;
    uint64_t map_bytes;
    struct kills *kills;                // borrowed; may be NULL
    char *directories[INSTALLER_TREES]; // owned
    unsigned current;                   // index of the database in use
};

// Opens the first database, empty, in `directory`; the others use its subdirectories. Removes
// anything that a crash left of them. Errors: those of state_open. Ownership: call
// installer_deinit, even after an error.
enum error installer_start(struct installer *installer, const char *directory, struct state **state,
                           struct failure *failure);
void installer_deinit(struct installer *installer);
// Gets the free bytes of the file system that holds the databases. Errors: IO. Thread: any.
enum error installer_room(const struct installer *installer, uint64_t *bytes);
// Loads the checkpoint at `slot` into a new database. Errors: with a message. They are fatal,
// because the node's journal continues after this checkpoint. Thread: apply.
enum error installer_load(struct installer *installer, paxos_slot slot, struct state **state,
                          struct checkpoint_info *info, struct failure *failure);
// Fails with DISK_FULL if `map_bytes` is far too small for the state. A smaller excess only makes
// the node full.
enum error installer_check_size(const struct installer *installer, struct state *state,
                                struct failure *failure);
