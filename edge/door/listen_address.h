// SPDX-License-Identifier: Apache-2.0
// Parses listen addresses: HOST:PORT, [V6]:PORT, and *:PORT or :PORT for all addresses.
#pragma once

#include <stdbool.h>

enum { LISTEN_HOST_MAX = 255 };

struct listen_address {
    char host[LISTEN_HOST_MAX + 1]; // without brackets; empty: all addresses
    const char *port;               // digits, up to 65535; points into the text
};

// Returns false if the text has none of these forms.
bool listen_address_parse(const char *text, struct listen_address *address);
