// SPDX-License-Identifier: Apache-2.0
// Tries a cluster key at the other nodes, before it is stored.
#pragma once

#include "base/failure.h"
#include "base/files/small_file.h"
#include "paxos/types.h"

struct key_trial {
    size_t count;
    struct host_port nodes[PAXOS_NODES_MAX];
    // Results:
    unsigned accepted;     // bit i: node i accepts the key, and the key accepts that node
    struct failure silent; // why the first other one does not
};

// Makes a TLS handshake with each node. Errors, with a message: FOREIGN if a node has another
// authority; IO.
enum error key_trial_run(const struct small_file *key, struct key_trial *trial,
                         struct failure *failure);
// Asks the nodes that have accepted the key. Returns true only if each says that it has no cluster.
// `secret` is the file of --peer-secret, or empty.
bool key_trial_all_are_new(const struct small_file *key, const struct key_trial *trial,
                           const char *secret);
