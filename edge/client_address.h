// SPDX-License-Identifier: Apache-2.0
// Where a client is.
#pragma once

#include <netinet/in.h>
#include <stdbool.h>
#include <sys/socket.h>

// The socket that a protocol adopts may be one end of a local pair (tunnel.h): then the client's own is named here, for
// what is asked of his host and how he leaves. It is open until the adopted one is shut down or closed.
struct client_address {
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    };
    int wire; // 0: there is no other
    const char *
        subject; // of the certificate that he has shown under TLS, as in RFC 4514; NULL: none. Lives as long as `wire`
};

// Whether nobody but this machine carries what is said.
bool client_address_is_local(const struct client_address *address);
// Whether the client is on this machine or in one of its networks, so that no router stands between them. Asks the kernel, which
// takes some microseconds. True if it does not know of a router: not every sandbox answers such questions.
bool client_address_is_near(const struct client_address *address);
// The bytes of the IP address in network order, and how many there are: 4, 16, or 0 of anything else. Of an IPv4 address that
// came over an IPv6 socket as of itself.
uint8_t client_address_bytes(const struct client_address *address, uint8_t into[16]);
// Writes the IP address, without the port; an IPv4 address that came over an IPv6 socket as itself. Of anything else
// nothing.
void client_address_write(const struct client_address *address, char into[INET6_ADDRSTRLEN]);
