// SPDX-License-Identifier: Apache-2.0
// Every mistake in the list is an error with a message; the parser never guesses.
#include "server/config/peer_list.h"

#include <string.h>

#include "base/bytes.h"

// Splits "ID=ADDRESS". Returns whether the item has an id.
static bool split_id(const char *item, const char *end, const char **address, uint16_t *node)
{
    const char *equals = memchr(item, '=', (size_t)(end - item));

    *address = equals != NULL ? equals + 1 : item;
    if (equals != NULL)
        *node = host_port_number(item, (size_t)(equals - item));
    return equals != NULL;
}

static enum error insert(struct peer_list *list, const struct peer_entry *entry,
                         struct failure *failure)
{
    size_t at = list->count;

    if (peer_list_find(list, entry->node) != NULL)
        return failure_set(failure, ERROR_USAGE, "--peers: node %u is named twice",
                           (unsigned)entry->node);
    for (size_t i = 0; i < list->count; i++) {
        if (list->entries[i].port == entry->port && strcmp(list->entries[i].host, entry->host) == 0)
            return failure_set(failure, ERROR_USAGE,
                               "--peers: nodes %u and %u have the same address",
                               (unsigned)list->entries[i].node, (unsigned)entry->node);
    }
    for (; at > 0 && list->entries[at - 1].node > entry->node; at--)
        list->entries[at] = list->entries[at - 1];
    list->entries[at] = *entry;
    list->count++;
    return ERROR_OK;
}

static enum error parse_item(struct peer_list *list, const char *item, const char *end,
                             bool *numbered, struct failure *failure)
{
    struct peer_entry entry = {.node = (uint16_t)(list->count + 1)};
    struct host_port endpoint;
    const char *address;
    bool first = list->count == 0;

    if (list->count == PAXOS_VOTERS_MAX)
        return failure_set(failure, ERROR_USAGE, "--peers: a cluster has at most %d nodes",
                           PAXOS_VOTERS_MAX);
    bool has_id = split_id(item, end, &address, &entry.node);
    if (first)
        *numbered = has_id;
    if (*numbered != has_id)
        return failure_set(failure, ERROR_USAGE,
                           "--peers: give every node an id (\"1=a,2=b\") or none (\"a,b\")");
    if (entry.node == 0)
        return failure_set(failure, ERROR_USAGE, "--peers: \"%.*s\" has no id from 1 to 65535",
                           (int)(end - item > 300 ? 300 : end - item), item);
    if (!host_port_parse(address, (size_t)(end - address), PEER_PORT_DEFAULT, &endpoint))
        return failure_set(failure, ERROR_USAGE,
                           "--peers: \"%.*s\" is not an address; give HOST, HOST:PORT or [V6]:PORT",
                           (int)(end - address > 300 ? 300 : end - address), address);
    memcpy(entry.host, endpoint.host, sizeof entry.host);
    entry.port = endpoint.port;
    return insert(list, &entry, failure);
}

enum error peer_list_parse(const char *text, struct peer_list *list, struct failure *failure)
{
    enum error error = ERROR_OK;
    bool numbered = false;

    *list = (struct peer_list){0};
    while (*text != '\0' && error == ERROR_OK) {
        const char *end = strchrnul(text, ',');
        error = parse_item(list, text, end, &numbered, failure);
        text = *end == ',' ? end + 1 : end;
        if (*end == ',' && *text == '\0' && error == ERROR_OK)
            error = failure_set(failure, ERROR_USAGE, "--peers: the list ends with a comma");
    }
    return error;
}

void peer_entry_text(const struct peer_entry *entry, char into[PEER_TEXT_MAX])
{
    host_port_text(entry->host, entry->port, into);
}

const struct peer_entry *peer_list_find(const struct peer_list *list, uint16_t node)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->entries[i].node == node)
            return &list->entries[i];
    }
    return NULL;
}

uint16_t peer_list_by_host(const struct peer_list *list, const char *name)
{
    uint16_t found = 0;

    for (size_t i = 0; i < list->count; i++) {
        if (!host_is_same(list->entries[i].host, name))
            continue;
        if (found != 0)
            return 0;
        found = list->entries[i].node;
    }
    return found;
}

struct hash128 peer_list_hash(const struct peer_list *list)
{
    struct buffer ids = {0};

    for (size_t i = 0; i < list->count; i++)
        buffer_u16(&ids, list->entries[i].node);
    struct hash128 hash = hash128(ids.data, ids.length, 0);
    buffer_deinit(&ids);
    return hash;
}
