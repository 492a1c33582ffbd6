// SPDX-License-Identifier: Apache-2.0
// What all who wait in the hub wait for: a hash table from (kind, path) to the keys of waits. A change is looked
// up by its path, by its parent, and by every ancestor while anybody watches a tree: what it costs does not
// depend on how many wait for other paths. Private to the hub, under its lock.
#pragma once

#include "edge/hub.h"
#include "storage/state/history.h"

struct hub_keys {
    struct map chains; // of struct hub_key
    size_t kind_count[HUB_SESSION + 1];
    size_t tree_length; // no path of a watched tree is longer
    uint64_t seed;      // so that clients cannot choose paths with the same hash
};

void hub_keys_init(struct hub_keys *keys);
void hub_keys_deinit(struct hub_keys *keys);
// Borrows the key, and its path, until it is removed.
void hub_keys_add(struct hub_keys *keys, struct hub_wait *wait, struct hub_key *key);
void hub_keys_remove(struct hub_keys *keys, struct hub_key *key);

// Called for a wait with a key that was looked for. It may remove the keys of that wait, if it is not a lasting one.
typedef void (*hub_found)(void *context, struct hub_wait *wait);
void hub_keys_find(const struct hub_keys *keys, enum hub_kind kind, const char *path, size_t length,
                   hub_found found, void *context);
// All whom the change concerns.
void hub_keys_match(const struct hub_keys *keys, const struct change *change, hub_found found,
                    void *context);
