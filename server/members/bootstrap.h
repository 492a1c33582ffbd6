// SPDX-License-Identifier: Apache-2.0
// The first step of a new node that other nodes can reach. It connects to the nodes in --peers
// until the cluster is created, or until an existing cluster admits it. Without peers it creates a
// cluster as soon as it is clear that no existing cluster is dialing it.
//
// The node has promised nothing yet. So files are written directly in the event loop, and the
// process may be ended at any time.
#pragma once

#include "server/members/network.h"
#include "server/members/start_status.h"
#include "storage/durable/disk.h"

struct bootstrap_settings {
    struct disk *disk;
    struct network_settings network;
    // Unless NULL, the node neither creates a cluster nor helps others to create one. This is then
    // its status while it hears of none.
    const char *only_joins;
    struct start_status *start; // receives the text that says what the node waits for
};

// Returns once the identity durably belongs to a cluster. Errors: those of peers_open and
// identity_join, with a message.
enum error bootstrap_run(const struct bootstrap_settings *settings, struct identity *identity,
                         struct failure *failure);
