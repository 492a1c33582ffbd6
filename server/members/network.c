// SPDX-License-Identifier: Apache-2.0
// A node dials the members in its identity, or the nodes of --peers while it has no cluster.
#include "server/members/network.h"

#include <string.h>

#include "server/members/bootstrap_rules.h"
#include "storage/durable/identity.h"

// A member without an address cannot be dialed, but it may dial this node.
static struct peer_address address_of(const struct cluster_member *member)
{
    struct peer_address address = {
        .node = member->node, .host = member->address.host, .port = member->address.port};

    memcpy(address.incarnation, member->incarnation, sizeof address.incarnation);
    return address;
}

static struct peer_address address_of_entry(const struct peer_entry *entry)
{
    return (struct peer_address){.node = entry->node, .host = entry->host, .port = entry->port};
}

static size_t find_others(const struct peer_list *list, const struct identity *identity,
                          struct peer_address *others)
{
    size_t count = 0;

    for (size_t i = 0; i < identity->member_count; i++) {
        if (identity->members[i].node != identity->node)
            others[count++] = address_of(&identity->members[i]);
    }
    for (size_t i = 0; identity->member_count == 0 && i < list->count; i++) {
        const struct peer_entry *entry = &list->entries[i];
        if (entry->node != identity->node)
            others[count++] = address_of_entry(entry);
    }
    return count;
}

// The number of a later member may mean a different node in the list.
static size_t find_listed(const struct peer_list *list, const struct identity *identity,
                          struct peer_address *listed)
{
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++) {
        const struct peer_entry *entry = &list->entries[i];
        if (identity->member_count == 0 || identity_is_initial_member(identity, entry->node))
            listed[count++] = address_of_entry(entry);
    }
    return count;
}

struct peers_settings network_peers(const struct network_settings *settings,
                                    const struct identity *identity,
                                    struct network_addresses *addresses)
{
    struct hello hello = bootstrap_hello(identity, settings->list);

    hello.address = settings->self;
    hello.log_end = settings->log_end;
    addresses->self = (struct peer_address){
        .node = identity->node, .host = settings->self.host, .port = settings->self.port};
    return (struct peers_settings){
        .hello = hello,
        .self = &addresses->self,
        .others = addresses->others,
        .other_count = find_others(settings->list, identity, addresses->others),
        .listed = addresses->listed,
        .listed_count = find_listed(settings->list, identity, addresses->listed),
        .tls = settings->tls,
        .secret = settings->secret,
        .shared_authority = !settings->proves_members,
        .silence_ms = settings->silence_ms};
}
