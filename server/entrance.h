// SPDX-License-Identifier: Apache-2.0
// Whether a node is open or closed, its root tokens, and the names by which clients may call it.
//
// It is open where only this machine reaches it, so who tries it out needs no token, and nobody else gets in without one.
#pragma once

#include "edge/entry.h"
#include "edge/listen_address.h"
#include "server/members/peer_list.h"
#include "server/options.h"

// Beside the names that the options give: those of the nodes, of this host, and where
// the node listens and is published.
enum { ENTRANCE_HOSTS_MAX = OPTION_VALUES_MAX + PAXOS_VOTERS_MAX + 4 };

struct entrance {
    struct entry_policy entry;
    const char *hosts[ENTRANCE_HOSTS_MAX]; // NULL-terminated
    char own_host[HOST_MAX];
    struct listen_address listen;
    struct listen_address published;
    bool differs; // from another node, which was logged
};

// Whether only this machine reaches the node, as far as the options tell: by --published, else by --listen and the addresses of the nodes.
// Names other than localhost count as other machines, whatever their addresses are. Of localhost, the
// node binds only loopback addresses (edge/listener.h).
bool entrance_is_local(const struct options *options, const struct peer_list *list);

// Decides, writes the root token into the live directory, and logs both. Options and list are borrowed. Errors: as of
// root_token_open.
enum error entrance_open(const struct options *options, const struct peer_list *list, uint16_t node,
                         struct entrance *entrance, struct failure *failure);
// Another node tells whether it is closed. An open one beside it is a way around its tokens, of which the log of the open one
// warns. Thread: one.
void entrance_compare(struct entrance *entrance, uint16_t node, bool closed);
// Looks for a new root token of the operator's. Thread: one.
void entrance_refresh(struct entrance *entrance);
// A zeroed one is allowed.
void entrance_close(struct entrance *entrance);
