// SPDX-License-Identifier: Apache-2.0
// A hash table from a number to a pointer. It uses open addressing, grows as needed and never
// shrinks. Clients must not choose the keys, because they could make all of them collide. For such
// keys, use a hash with a random seed, and the chains below.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct map_slot {
    uint64_t key; // 0: free
    void *value;
};

// A zeroed struct map is an empty map.
struct map {
    struct map_slot *slots; // owned
    size_t capacity;        // a power of two
    size_t count;
};

void map_deinit(struct map *map);
// Returns the value, or NULL if there is none. Requires key != 0, as do map_put and map_remove.
void *map_get(const struct map *map, uint64_t key);
// Adds the key or replaces its value. `value` must not be NULL. Returns the old value, or NULL.
void *map_put(struct map *map, uint64_t key, void *value);
// Removes the key. Returns its value, or NULL if there was none.
void *map_remove(struct map *map, uint64_t key);
// Iterates over all entries in no particular order. Start with *at = 0; returns false at the end.
// Do not put or remove entries during the iteration.
bool map_next(const struct map *map, size_t *at, uint64_t *key, void **value);

// Chains, for items that are looked up by a hash. The map's value is the list of all items with
// that hash, newest first, and the caller compares them. Each item embeds its link. Any hash is
// allowed, including 0.
struct map_link {
    struct map_link *next;
    struct map_link *previous;
};

// Returns the first link of the chain, or NULL if there is none.
struct map_link *map_chain(const struct map *map, uint64_t hash);
void map_link(struct map *map, uint64_t hash, struct map_link *link);
// Removes a link in constant time. Requires the hash with which it was linked.
void map_unlink(struct map *map, uint64_t hash, struct map_link *link);
