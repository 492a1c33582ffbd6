// SPDX-License-Identifier: Apache-2.0
// The clients that a stopping node sends away one by one: streams and ZooKeeper connections with
// TLS. Each needs a handshake at another node. If all moved together, many would wait longer for it
// than their locks last. Thread: any.
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "edge/clients/client_address.h"

struct gradual_stop;

// A stream or a connection. Zero it, then set the owner's members.
struct lasting_client {
    // Set by the owner:
    uint64_t session; // 0: it keeps no session alive
    // Reports that `dismissed` is set. It must not call the functions below. May be NULL.
    void (*wake)(struct lasting_client *client);
    // Set by the gradual stop:
    atomic_bool dismissed; // the owner must end it
    bool added;
    TAILQ_ENTRY(lasting_client) link;
};

struct gradual_stop *gradual_stop_new(void);
// Requires that no client is left.
void gradual_stop_free(struct gradual_stop *stop);
// Adds a client, unless it has no TLS or the stop has begun. A client that comes to a stopping node
// may know no other one, so it stays to the end.
void gradual_stop_add(struct gradual_stop *stop, struct lasting_client *client,
                      const struct client_address *address);
// Removes the client, if it was added. Afterwards its `wake` is not called.
void gradual_stop_remove(struct gradual_stop *stop, struct lasting_client *client);
// Returns the number of clients that have not been removed, dismissed or not.
size_t gradual_stop_count(struct gradual_stop *stop);

void gradual_stop_begin(struct gradual_stop *stop);
// Dismisses the next client, if there is one. Those with a session come first, because the queues
// of handshakes are shortest then.
void gradual_stop_dismiss_next(struct gradual_stop *stop);
// Returns true for the first renewal of a session whose stream was dismissed. Its refusal makes the
// client move wholly. A client that knows no other node succeeds when it asks again.
bool gradual_stop_refuses_renewal(struct gradual_stop *stop, uint64_t session);
