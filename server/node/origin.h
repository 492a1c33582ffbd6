// SPDX-License-Identifier: Apache-2.0
// The steps of a start that depend on whether the data comes from a ZooKeeper. The caller of
// node_start supplies them, so the node needs no code that reads ZooKeeper's files.
#pragma once

#include "edge/door/listener.h"
#include "server/config/options.h"
#include "server/members/network.h"
#include "storage/durable/identity.h"

struct node;

// All fields are zero unless this start has replaced a ZooKeeper.
struct takeover_result {
    bool adopted;           // this node has made the cluster
    struct listener client; // the client port, if the takeover holds it; the node releases it
    struct listener secure; // the same for --tls-listen
};

// Thread: that of node_start.
struct node_origin {
    // Runs before the node opens its data directory, and may fill that directory. It may wait
    // without a limit. Errors: with a message; the start then fails.
    enum error (*prepare)(struct node *node, const struct options *options,
                          struct takeover_result *result, struct failure *failure);
    // Returns whether a takeover forbids ZooKeeper to start on this host.
    bool (*is_fenced)(const char *data_dir);
    // Returns the epoch of the ensemble that this node has adopted, or 0.
    uint32_t (*adopted_epoch)(const char *data_dir, const struct identity *identity);
};

// Only for `prepare`. Loads all credentials, and sets `*network` to the settings with which node
// `number` reaches the other nodes. Errors: with a message. Ownership: `*network` is valid until
// node_drop_credentials. Call that before `prepare` returns, even after an error.
enum error node_load_credentials(struct node *node, uint16_t number,
                                 struct network_settings *network, struct failure *failure);
void node_drop_credentials(struct node *node);
