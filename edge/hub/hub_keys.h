// SPDX-License-Identifier: Apache-2.0
// The hub's index: a hash table from (kind, path) to the keys of waits. A change is looked up by
// its path, by its parent and, if any tree is watched, by its ancestors. So its cost does not
// depend on the number of waits for other paths. Private to the hub, and protected by its lock.
#pragma once

#include "edge/hub/hub.h"
#include "storage/state/history.h"

struct hub_keys {
    struct map chains; // of struct hub_key
    size_t kind_count[HUB_SESSION + 1];
    size_t tree_length; // no path of a watched tree is longer
    uint64_t seed;      // so that clients cannot choose paths with the same hash
};

void hub_keys_init(struct hub_keys *keys);
void hub_keys_deinit(struct hub_keys *keys);
// Borrows the key and its path until the key is removed.
void hub_keys_add(struct hub_keys *keys, struct hub_wait *wait, struct hub_key *key);
void hub_keys_remove(struct hub_keys *keys, struct hub_key *key);

// Called for the wait of each matching key. It may remove the keys of that wait, unless the wait is
// lasting.
typedef void (*hub_found)(void *context, struct hub_wait *wait);
void hub_keys_find(const struct hub_keys *keys, enum hub_kind kind, const char *path, size_t length,
                   hub_found found, void *context);
// Calls `found` for every wait that the change matches.
void hub_keys_match(const struct hub_keys *keys, const struct change *change, hub_found found,
                    void *context);
