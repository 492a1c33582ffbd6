// SPDX-License-Identifier: Apache-2.0
// Addresses are compared as text, because names may not resolve yet.
#include "server/config/own_number.h"

#include <string.h>
#include <strings.h>
#include <unistd.h>

static uint16_t by_address(const struct peer_list *list, const char *text)
{
    struct host_port address;

    if (!host_port_parse(text, strlen(text), PEER_PORT_DEFAULT, &address))
        return 0;
    for (size_t i = 0; i < list->count; i++) {
        const struct peer_entry *entry = &list->entries[i];
        if (entry->port == address.port && strcasecmp(entry->host, address.host) == 0)
            return entry->node;
    }
    return 0;
}

uint16_t own_number(const struct options *options, const struct peer_list *list)
{
    char host[PEER_HOST_MAX] = "";

    if (options->id != 0)
        return (uint16_t)options->id;
    gethostname(host, sizeof host - 1);
    uint16_t number = peer_list_by_host(list, host);
    return number != 0 ? number : by_address(list, options->peer_address);
}
