// SPDX-License-Identifier: Apache-2.0
// Parses --peers, the list of a cluster's nodes, which is the same on every node:
// "1=a.example:2190,2=b.example,3=[2001:db8::3]:2190", or "a,b,c" for the ids 1, 2, 3 in that
// order.
#pragma once

#include "base/failure.h"
#include "base/host_port.h"
#include "paxos/types.h"

enum { PEER_HOST_MAX = HOST_MAX };

struct peer_entry {
    uint16_t node;
    char host[PEER_HOST_MAX];
    uint16_t port;
};

struct peer_list {
    size_t count;
    struct peer_entry entries[PAXOS_VOTERS_MAX]; // in ascending order of node
};

// Parses `text`; an empty text gives an empty list. Errors: USAGE, with a message that names the
// mistake.
enum error peer_list_parse(const char *text, struct peer_list *list, struct failure *failure);
enum { PEER_TEXT_MAX = HOST_PORT_MAX };
// Formats the address, as in "a.example:2190" or "[2001:db8::3]:2190".
void peer_entry_text(const struct peer_entry *entry, char into[PEER_TEXT_MAX]);
// Returns the entry for `node`, or NULL if there is none.
const struct peer_entry *peer_list_find(const struct peer_list *list, uint16_t node);
// Returns the node whose host is `name`, or 0 if there is none or more than one. One of the two
// names may be qualified and the other not: "n2" and "n2.example" are the same host, "n2.example"
// and "n2.test" are not.
uint16_t peer_list_by_host(const struct peer_list *list, const char *name);
// Returns a hash of the ids only, because addresses may differ between nodes but the members may
// not.
struct hash128 peer_list_hash(const struct peer_list *list);
