// SPDX-License-Identifier: Apache-2.0
// Determines the addresses of this node and of the other members. Pure functions.
//
// Two members can have the same address in the state: a new node replaced a lost disk, or nodes
// have moved. Only one of them is really there, so the others have no address in the identity until
// they announce one.
#pragma once

#include "server/config/peer_list.h"
#include "storage/state/members.h"

// The sources of this node's own address, in order of precedence: `given`, its entry in `list`, the
// address in `identity`, and `host`. With an empty list, only `given` counts.
struct own_address {
    struct host_port given; // from --peer-address; port 0: not given
    uint16_t id;            // from --id, to find the entry in `list`; 0: not given
    const char *host;       // the name of this host
    const struct peer_list *list;
    // The stored number and, if it has members, the previous address.
    const struct identity *identity;
};
// Returns this node's address, with port 0 if it has none. Sets `*source` to where it came from,
// for the log.
struct host_port addresses_own(const struct own_address *own, const char **source);

// Gives `address` to the member `node`, and takes it from any other member. Returns whether
// anything changed. Port 0 is ignored.
bool addresses_assign(struct identity *identity, uint16_t node, const struct host_port *address);
// Sets the identity's members from `rows`. A member whose row has the same address as in `before`
// keeps its current address, which it may have announced since.
void addresses_follow(struct identity *identity, const struct members *before,
                      const struct members *rows);
// Gives each initial member its address from the list, unless another member has that address.
// Later members are skipped, because their number may mean a different node in this list.
void addresses_take_list(struct identity *identity, const struct peer_list *list);
// The sources of addresses other than the identity.
struct addresses_known {
    const struct members *rows;
    const struct peer_list *list;
    struct addresses_announced {
        uint16_t node;
        struct host_port address;
    } said[PAXOS_NODES_MAX]; // announced by the members since this node started
};
// Records the address that a member announces. If the member has no address in the identity, it
// gets this one. Returns whether it did.
bool addresses_note_announced(struct addresses_known *known, struct identity *identity,
                              uint16_t node, const struct host_port *address);
// Returns the address that the member announced, with port 0 if there is none.
struct host_port addresses_announced(const struct addresses_known *known, uint16_t node);
// Selects the next address to try for an unreachable member, rotating through the announced one,
// its row's and the list's. Skips those that another member has. Returns whether the address
// changed.
bool addresses_try_next(const struct addresses_known *known, struct identity *identity,
                        uint16_t node);
