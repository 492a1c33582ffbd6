// SPDX-License-Identifier: Apache-2.0
// Opens a node's data directory and checks that it belongs to this node. A directory without a
// cluster gets its number from the options (own_number.h). The stored number of any other must
// agree with --id or the host name.
#pragma once

#include "server/config/options.h"
#include "server/config/peer_list.h"
#include "storage/durable/disk.h"
#include "storage/durable/identity.h"

struct directory_owner {
    const struct options *options;
    // Empty for a cluster of one. A node that is not in the list gets its number when it joins.
    const struct peer_list *list;
    bool formatted; // set by directory_open, even after an error: it began a new identity
};

// Opens the directory, formats it if it is empty, and increments its boot count. First discards an
// unused cluster of one (unused_cluster.h) if the options say that this node is to join others.
// Errors: USAGE, FOREIGN, IO, CORRUPT, ..., with a message. Ownership: call disk_posix_close, even
// after an error if `*disk` is set.
enum error directory_open(struct directory_owner *owner, struct disk **disk,
                          struct identity *identity, struct failure *failure);
