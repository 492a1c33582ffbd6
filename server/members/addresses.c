// SPDX-License-Identifier: Apache-2.0
// An address belongs to one member at a time: the last one that was there.
#include "server/members/addresses.h"

#include <stdio.h>
#include <string.h>

#include "storage/durable/identity.h"

// ---- This node ----------------------------------------------------------------------------------

static struct host_port endpoint_of(const struct peer_entry *entry)
{
    struct host_port endpoint = {.port = entry->port};

    memcpy(endpoint.host, entry->host, sizeof endpoint.host);
    return endpoint;
}

static const struct peer_entry *own_entry(const struct own_address *own)
{
    const uint16_t numbers[] = {own->id, own->identity->node,
                                peer_list_by_host(own->list, own->host)};
    const struct peer_entry *entry = NULL;

    for (size_t i = 0; i < sizeof numbers / sizeof *numbers && entry == NULL; i++)
        entry = peer_list_find(own->list, numbers[i]);
    return entry;
}

struct host_port addresses_own(const struct own_address *own, const char **source)
{
    const struct cluster_member *self = identity_member(own->identity, own->identity->node);
    const struct peer_entry *entry = own_entry(own);
    struct host_port endpoint = {.port = PEER_PORT_DEFAULT};

    *source = "--peer-address";
    if (own->given.port != 0 || own->list->count == 0)
        return own->given;
    *source = "--peers";
    if (entry != NULL)
        return endpoint_of(entry);
    *source = "data directory";
    if (self != NULL && self->address.port != 0)
        return self->address;
    *source = "name of this host";
    snprintf(endpoint.host, sizeof endpoint.host, "%s", own->host);
    return endpoint;
}

// ---- Other members ------------------------------------------------------------------------------

static bool is_same(const struct host_port *a, const struct host_port *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0;
}

bool addresses_assign(struct identity *identity, uint16_t node, const struct host_port *address)
{
    bool news = false;

    for (size_t i = 0; i < identity->member_count && address->port != 0; i++) {
        struct cluster_member *member = &identity->members[i];
        if (is_same(&member->address, address) == (member->node == node))
            continue;
        member->address = member->node == node ? *address : (struct host_port){0};
        news = true;
    }
    return news;
}

// Returns the address in the row, with port 0 if it has none.
static struct host_port read_endpoint(const struct member *row)
{
    struct host_port endpoint = {0};

    host_port_parse(row->address, strlen(row->address), PEER_PORT_DEFAULT, &endpoint);
    return endpoint;
}

static bool has_moved(const struct members *before, const struct member *row)
{
    const struct member *known = members_of(before, row->incarnation);

    return known == NULL || strcmp(known->address, row->address) != 0;
}

static void take_rows(struct identity *identity, const struct members *rows)
{
    const struct identity before = *identity;

    memset(identity->members, 0, sizeof identity->members);
    identity->member_count = rows->count;
    for (size_t i = 0; i < rows->count; i++) {
        const struct member *row = &rows->row[i];
        const struct cluster_member *known = identity_member(&before, row->node);
        struct cluster_member *member = &identity->members[i];
        if (known != NULL &&
            memcmp(known->incarnation, row->incarnation, sizeof row->incarnation) == 0)
            *member = *known; // keeps the record of its runs
        member->node = row->node;
        memcpy(member->incarnation, row->incarnation, sizeof member->incarnation);
    }
}

// Members that replace others are assigned last, because they are the ones really at the address.
void addresses_follow(struct identity *identity, const struct members *before,
                      const struct members *rows)
{
    take_rows(identity, rows);
    for (int successors = 0; successors < 2; successors++) {
        for (size_t i = 0; i < rows->count; i++) {
            const struct member *row = &rows->row[i];
            const struct host_port endpoint = read_endpoint(row);
            if ((members_replaced(rows, row) != NULL) == successors && has_moved(before, row))
                addresses_assign(identity, row->node, &endpoint);
        }
    }
}

// Returns the address that the list gives for an initial member, or port 0 for any other node.
static struct host_port listed_address(const struct identity *identity,
                                       const struct peer_list *list, uint16_t node)
{
    const struct peer_entry *entry = peer_list_find(list, node);

    return entry != NULL && identity_is_initial_member(identity, node) ? endpoint_of(entry)
                                                                       : (struct host_port){0};
}

static bool is_free(const struct identity *identity, const struct host_port *endpoint)
{
    for (size_t i = 0; i < identity->member_count; i++) {
        if (is_same(&identity->members[i].address, endpoint))
            return false;
    }
    return true;
}

static bool settle_if_free(struct identity *identity, uint16_t node,
                           const struct host_port *endpoint)
{
    return is_free(identity, endpoint) && addresses_assign(identity, node, endpoint);
}

void addresses_take_list(struct identity *identity, const struct peer_list *list)
{
    for (size_t i = 0; i < identity->member_count; i++) {
        uint16_t node = identity->members[i].node;
        const struct host_port endpoint = listed_address(identity, list, node);
        settle_if_free(identity, node, &endpoint);
    }
}

struct host_port addresses_announced(const struct addresses_known *known, uint16_t node)
{
    for (size_t i = 0; i < PAXOS_NODES_MAX; i++) {
        if (known->said[i].node == node)
            return known->said[i].address;
    }
    return (struct host_port){0};
}

// Reuses the elements of members that have left.
static void note_said(struct addresses_known *known, const struct identity *identity, uint16_t node,
                      const struct host_port *address)
{
    struct addresses_announced *endpoint = NULL;

    for (size_t i = 0; i < PAXOS_NODES_MAX; i++) {
        struct addresses_announced *said = &known->said[i];
        if (said->node == node) {
            endpoint = said;
            break;
        }
        if (identity_member(identity, said->node) == NULL)
            endpoint = said;
    }
    if (endpoint != NULL)
        *endpoint = (struct addresses_announced){.node = node, .address = *address};
}

bool addresses_note_announced(struct addresses_known *known, struct identity *identity,
                              uint16_t node, const struct host_port *address)
{
    const struct cluster_member *member = identity_member(identity, node);

    note_said(known, identity, node, address);
    return member != NULL && member->address.port == 0 && addresses_assign(identity, node, address);
}

bool addresses_try_next(const struct addresses_known *known, struct identity *identity,
                        uint16_t node)
{
    const struct cluster_member *member = identity_member(identity, node);
    const struct member *row = members_find(known->rows, node);
    enum { ADDRESSES = 3 };
    struct host_port addresses[ADDRESSES] = {{{0}, 0}};
    size_t now = 0;

    addresses[0] = addresses_announced(known, node);
    if (row != NULL)
        addresses[1] = read_endpoint(row);
    addresses[2] = listed_address(identity, known->list, node);
    while (now < ADDRESSES - 1 && !is_same(&addresses[now], &member->address))
        now++;
    for (size_t i = 1; i <= ADDRESSES;
         i++) { // the last candidate is the current address, if it is one of them
        if (settle_if_free(identity, node, &addresses[(now + i) % ADDRESSES]))
            return true;
    }
    return false;
}
