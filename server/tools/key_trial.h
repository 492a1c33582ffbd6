// SPDX-License-Identifier: Apache-2.0
// Tries a cluster key at the other nodes, before it is stored.
#pragma once

#include "base/credentials/small_file.h"
#include "server/config/peer_list.h"

// Makes a TLS handshake with each node of the list except `own`. Sets bit i of `*accepted` if entry
// i accepts the key, and the key accepts that node. Names the nodes that do not answer in `silent`.
// Errors, with a message: FOREIGN if a node has another authority; IO.
enum error key_trial_run(const struct small_file *key, const struct peer_list *list, uint16_t own,
                         unsigned *accepted, struct failure *silent, struct failure *failure);
