// SPDX-License-Identifier: Apache-2.0
// A hash table from a number to a pointer. Open addressing; grows as needed and never shrinks.
// A client must not choose the numbers, because they could all collide: use a hash with a random
// seed, and chains.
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
// NULL when there is none. Requires key != 0, here and below.
void *map_get(const struct map *map, uint64_t key);
// Adds the key or replaces its value, which is not NULL. Returns the old value, NULL if none.
void *map_put(struct map *map, uint64_t key, void *value);
// Returns the value that was there, NULL if none.
void *map_remove(struct map *map, uint64_t key);
// Goes over all entries, in no particular order: start with *at = 0; false at the end. Nothing may be put
// or removed meanwhile.
bool map_next(const struct map *map, size_t *at, uint64_t *key, void **value);

// Chains, for items that are found by a hash: the value is the list of all items with that hash,
// newest first. The caller compares them. Each item contains its link, and any hash is allowed.
struct map_link {
    struct map_link *next;
    struct map_link *previous;
};

// The first link, NULL if there is none.
struct map_link *map_chain(const struct map *map, uint64_t hash);
void map_link(struct map *map, uint64_t hash, struct map_link *link);
// Requires the hash with which it was linked. Takes the same time however long the chain is.
void map_unlink(struct map *map, uint64_t hash, struct map_link *link);
