// SPDX-License-Identifier: Apache-2.0
// Opens a node's data directory and checks that it belongs to this node. An empty directory gets
// its number from --id or the host name; the stored number of any other must agree with them.
#pragma once

#include "server/config/peer_list.h"
#include "storage/durable/disk.h"
#include "storage/durable/identity.h"

struct directory_owner {
    const char *path;
    uint16_t id; // from --id; 0: the stored number, else by host name, or 1 without a list
    // Empty for a cluster of one. A node that is not in the list gets its number when it joins.
    const struct peer_list *list;
};

// Opens the directory, formats it if it is empty, and increments its boot count. Errors: USAGE,
// FOREIGN, IO, CORRUPT, ..., with a message. Ownership: call disk_posix_close, even after an error
// if `*disk` is set.
enum error directory_open(const struct directory_owner *owner, struct disk **disk,
                          struct identity *identity, struct failure *failure);
