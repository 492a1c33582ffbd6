// SPDX-License-Identifier: Apache-2.0
// Parses and formats a node's address: "a.example", "a.example:2190", "[2001:db8::3]:2190".
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    HOST_MAX = 254,                // bytes of a name or an address, with its NUL
    HOST_PORT_MAX = HOST_MAX + 10, // bytes of "host:port", with its NUL
};

struct host_port {
    char host[HOST_MAX]; // without brackets
    uint16_t port;
};

// Parses the whole text as a decimal number in 1..65535. Returns 0 if it is anything else.
uint16_t host_port_number(const char *text, size_t length);
// Parses an address and converts its host to lower case. `port` is the default port. Returns false
// and leaves `into` unchanged if the text is not an address.
bool host_port_parse(const char *text, size_t length, uint16_t port, struct host_port *into);
// Formats an address, always including the port.
void host_port_text(const char *host, uint16_t port, char into[HOST_PORT_MAX]);
// Returns true for localhost, 127.0.0.0/8 and ::1.
bool host_is_loopback(const char *host);
// Compares host names, ignoring case. One may be more fully qualified than the other: "n2" and
// "n2.example" are the same host, "n2.example" and "n2.test" are not.
bool host_is_same(const char *a, const char *b);
