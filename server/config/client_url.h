// SPDX-License-Identifier: Apache-2.0
// The URL at which clients reach this node. /v1/cluster lists it, so that a client that knows one
// node finds the others. A wrong URL could lead to another server, so the node does not guess.
#pragma once

#include "base/failure.h"
#include "base/host_port.h"
#include "edge/status.h"

struct client_url_sources {
    const char *given;            // --client-url; may be empty
    const char *listen;           // --listen
    uint16_t port;                // the port that the node has bound
    const char *published;        // --published; may be empty
    const struct host_port *peer; // the address for other nodes; its port is 0 if there is none
    bool tls;
};

// Gets the host and port of a URL. Returns false if it is not a valid value of --client-url.
bool client_url_parse(const char *url, struct host_port *into);
// Checks the value of --client-url, which may be empty. Errors: USAGE.
enum error client_url_check(const char *url, struct failure *failure);
// Writes the URL without a final slash, or an empty text if it is unknown.
void client_url_choose(const struct client_url_sources *sources, char into[NODE_URL_MAX]);
