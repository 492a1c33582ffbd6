// SPDX-License-Identifier: Apache-2.0
// Access setup: whether the node is open or closed (requires tokens), its root tokens and issuers
// of JWTs, and the host names that clients may use for it.
//
// By default a node is open only if no other machine can reach it. So a local trial needs no token,
// and remote clients always need one. --zookeeper-login-user closes it too, because a login would
// be pointless if clients had every right without one. A node that was closed stays so
// (server/directory/marks.h).
#pragma once

#include "base/credentials/loader.h"
#include "edge/access/access_mode.h"
#include "edge/door/listen_address.h"
#include "server/config/peer_list.h"
#include "server/config/options.h"

// Room for the --allowed-host values, the peers' hosts, this machine's host name, the hosts of
// --listen, --tls-listen, --published and --client-url, and the final NULL.
enum { ACCESS_HOSTS_MAX = OPTION_VALUES_MAX + PAXOS_VOTERS_MAX + 6 };

struct access_setup {
    struct access_mode access_mode;
    const char *hosts[ACCESS_HOSTS_MAX]; // NULL-terminated
    char own_host[HOST_MAX];
    struct listen_address listen;
    struct listen_address tls_listen;
    struct listen_address published;
    struct host_port client_url;
    bool differs; // the warning about a closed peer was logged
};

// Returns whether only this machine can reach the node, judging by --tls-listen, and by --published
// or, without it, by --listen and the peer addresses. Any name other than localhost counts as
// another machine, whatever it resolves to. For localhost the node binds only loopback addresses
// (edge/door/listener.h).
bool access_setup_is_local(const struct options *options, const struct peer_list *list);

// Writes the root token into the live directory, then chooses the access mode and logs it.
// `options` and `list` are borrowed. Errors: those of root_token_open and jwt_open.
enum error access_setup_open(const struct options *options, const struct peer_list *list,
                             uint16_t node, struct loader *loader,
                             struct access_setup *access_setup, struct failure *failure);
// Compares this node's access mode with the one that `node` reports. Warns once if this node is
// open and the other is closed, because clients can then bypass the tokens. Thread: always the same
// one.
void access_setup_compare(struct access_setup *access_setup, uint16_t node, bool closed);
// Call it after loader_stop. Accepts a zeroed struct.
void access_setup_close(struct access_setup *access_setup);
