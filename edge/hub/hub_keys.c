// SPDX-License-Identifier: Apache-2.0
// Only the path of a tree is hashed name by name, because only trees are found by ancestors.
#include "edge/hub/hub_keys.h"

#include <string.h>

#include "base/assert.h"
#include "base/fifo.h"
#include "base/hash.h"
#include "base/random.h"
#include "edge/hub/path_hash.h"
#include "storage/command/path.h"

void hub_keys_init(struct hub_keys *keys)
{
    *keys = (struct hub_keys){.seed = random_u64()};
}

void hub_keys_deinit(struct hub_keys *keys)
{
    ASSERT(keys->chains.count == 0);
    map_deinit(&keys->chains);
}

static uint64_t hash_key(const struct hub_keys *keys, enum hub_kind kind, const char *path,
                         size_t length)
{
    return kind == HUB_TREE ? path_hash(path, length, keys->seed)
                            : hash64(path, length, keys->seed + (uint64_t)kind);
}

// ---- Adding and removing -----------------------------------------------------------------------

void hub_keys_add(struct hub_keys *keys, struct hub_wait *wait, struct hub_key *key)
{
    key->wait = wait;
    key->hash = hash_key(keys, key->kind, key->path, key->length);
    map_link(&keys->chains, key->hash, &key->link);
    keys->kind_count[key->kind]++;
    if (key->kind == HUB_TREE && key->length > keys->tree_length)
        keys->tree_length = key->length;
}

// The key is in the owner's memory. It must be unchanged since it was added, because its stored
// hash selects the chain.
void hub_keys_remove(struct hub_keys *keys, struct hub_key *key)
{
    ASSERT(keys->kind_count[key->kind] > 0);
    map_unlink(&keys->chains, key->hash, &key->link);
    keys->kind_count[key->kind]--;
    if (keys->kind_count[HUB_TREE] == 0)
        keys->tree_length = 0;
}

// ---- Finding -----------------------------------------------------------------------------------

static struct hub_key *key_of(struct map_link *link)
{
    return CONTAINER_OF(link, struct hub_key, link);
}

static void find_hash(const struct hub_keys *keys, enum hub_kind kind, const char *path,
                      size_t length, uint64_t hash, hub_found found, void *context)
{
    struct map_link *next = map_chain(&keys->chains, hash);

    while (next != NULL) {
        const struct hub_key *key = key_of(next);
        next = next->next;
        if (key->kind != kind || key->length != length || memcmp(key->path, path, length) != 0)
            continue;
        // `found` may remove the wait with all its keys, so skip its other keys in this chain.
        while (!key->wait->lasting && next != NULL && key_of(next)->wait == key->wait)
            next = next->next;
        found(context, key->wait);
    }
}

void hub_keys_find(const struct hub_keys *keys, enum hub_kind kind, const char *path, size_t length,
                   hub_found found, void *context)
{
    if (keys->kind_count[kind] > 0)
        find_hash(keys, kind, path, length, hash_key(keys, kind, path, length), found, context);
}

void hub_keys_match(const struct hub_keys *keys, const struct change *change, hub_found found,
                    void *context)
{
    const char *path = change->path;
    size_t length = change->path_length;
    struct path_prefix tree = {.hash = keys->seed};

    hub_keys_find(keys, HUB_NODE, path, length, found, context);
    while (path_prefix_next(&tree, path, length) && tree.length <= keys->tree_length)
        find_hash(keys, HUB_TREE, path, tree.length, tree.hash, found, context);
    bool changed = change->kind == CHANGE_CHANGED;
    if (!changed)
        hub_keys_find(keys, HUB_PRESENCE, path, length, found, context);
    if (length > 1)
        hub_keys_find(keys, changed ? HUB_CHILD_VALUES : HUB_CHILDREN, path,
                      path_parent_length(path, length), found, context);
}
