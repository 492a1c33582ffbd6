// SPDX-License-Identifier: Apache-2.0
// The network address of a client.
#pragma once

#include <netinet/in.h>
#include <stdbool.h>
#include <sys/socket.h>

struct client_address {
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    };
    bool encrypted; // the client uses TLS
    // Subject of the client's TLS certificate, in RFC 4514 form; borrowed; NULL: none.
    const char *subject;
    // The same as Java spells it, and so as ZooKeeper's access lists have it; borrowed; NULL: none.
    const char *java_subject;
};

// Returns whether the address is a loopback address, so that the traffic stays on this machine.
bool client_address_is_local(const struct client_address *address);
// Returns whether the client is on this machine or on a directly attached network, with no router
// in between. Asks the kernel, which takes a few microseconds. Also returns true if the kernel does
// not answer, as in some sandboxes.
bool client_address_is_near(const struct client_address *address);
// Stores the IP address in network order and returns its length: 4, 16, or 0 for other families. An
// IPv4-mapped IPv6 address is returned as IPv4.
uint8_t client_address_bytes(const struct client_address *address, uint8_t into[16]);
// Writes the IP address without the port, and an IPv4-mapped address as IPv4. Writes an empty
// string for other families.
void client_address_write(const struct client_address *address, char into[INET6_ADDRSTRLEN]);
