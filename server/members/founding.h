// SPDX-License-Identifier: Apache-2.0
// What a blank node that others can reach does before anything else: it meets those of the list until the cluster is
// founded, or until it was let into one that there is. Alone it founds one as soon as it is clear that none seeks it.
// Nothing is promised yet, so files are written here between two turns of the loop, and the process may be ended at any
// time.
#pragma once

#include "server/members/network.h"
#include "server/members/start_status.h"
#include "storage/durable/disk.h"

struct founding_settings {
    struct disk *disk;
    struct network_settings network;
    struct start_status *start; // is told whom the founding waits for
};

// Returns when the identity belongs to a cluster, durably. Errors: IO (the peer address cannot be
// listened on, the disk), with a sentence.
enum error founding_run(const struct founding_settings *settings, struct identity *identity,
                        struct failure *failure);
