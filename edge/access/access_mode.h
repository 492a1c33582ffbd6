// SPDX-License-Identifier: Apache-2.0
// The access mode: which clients this node serves without a token. It is set at startup and applies
// to every protocol.
#pragma once

#include <stdbool.h>

#include "edge/clients/client_address.h"
#include "edge/access/root_token.h"

struct jwt_issuers;

struct access_mode {
    // A client without a token is the user `anonymous`, which has no rights until it is created.
    bool closed;
    // --access was not given. An open node then refuses HTTP requests without a token that a proxy
    // has forwarded, because a proxy on this machine makes every client look local.
    bool by_default;
    // The node is open because its port is published only for its own machine. Docker before 28.0
    // still lets in other machines on the same network. They arrive with their own addresses,
    // whereas clients on this machine arrive with the gateway's.
    bool only_near;
    const char *how_to_open; // ends the refusal of a node that is closed by default; NULL: nothing
    bool takes_logins;       // SASL identifies ZooKeeper clients
    bool takes_certificates; // certificates identify HTTP clients
    bool certifies_logins;   // they also identify ZooKeeper clients
    const char *login_user;  // --zookeeper-login-user; borrowed; NULL: none
    struct root_token *root;
    struct jwt_issuers *issuers; // of HTTP clients; NULL without --jwt-issuers
};

// Returns whether this client needs a token. The answer may depend on the kernel's routing table,
// which can change, so keep it for the connection.
bool access_mode_is_closed(const struct access_mode *access_mode,
                           const struct client_address *client);
