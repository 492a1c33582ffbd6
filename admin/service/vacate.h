// SPDX-License-Identifier: Apache-2.0
// Frees a data directory for another cluster, if nothing is lost by that.
#pragma once

#include "paxos/types.h"
#include "server/config/options.h"
#include "storage/durable/disk.h"

struct occupant {
    bool has_cluster; // also if its identity is damaged
    bool has_others;  // that cluster has more members than this node
    bool is_used;     // plainly; only vacate_for can tell that a cluster is unused
    uint16_t node;    // 0: not known
    size_t other_count;
    struct host_port others[PAXOS_NODES_MAX]; // the known addresses of the other members
};

// These two only read, so a node may run in the directory.
struct occupant vacate_peek(const char *data_dir);
// Refuses a directory that has only unrelated files. Errors: FOREIGN, IO, with a message.
enum error vacate_check(const char *data_dir, struct failure *failure);

typedef enum error (*vacate_filler)(struct disk *disk, const struct options *node,
                                    const void *context, struct failure *failure);
// Locks node->data_dir, discards a node that holds nothing, and calls `fill` unless it is NULL.
// Errors: NODE_EXISTS, without a message, if it has a cluster that was used. With a message:
// FOREIGN if it has unrelated files; LOCKED, CORRUPT, IO, DISK_FULL; those of `fill`.
enum error vacate_for(const struct options *node, vacate_filler fill, const void *context,
                      struct failure *failure);
