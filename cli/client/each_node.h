// SPDX-License-Identifier: Apache-2.0
// Sends one request to all nodes side by side, so that silent nodes cost their timeout only once.
#pragma once

#include "cli/client/client.h"

// Calls client_send_to for each node of the client's settings, and waits for all results. The
// elements of `replies` and `done` are in the order of the nodes. `replies` must be zeroed.
void each_node_send(struct client *client, const struct request *request,
                    struct reply replies[SETTINGS_NODES_MAX], bool done[SETTINGS_NODES_MAX]);
