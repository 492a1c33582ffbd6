// SPDX-License-Identifier: Apache-2.0
// Finds out whether servers accept TCP connections, within a time limit that includes the lookups
// of their names. Nothing is sent. Thread: any; each call blocks.
#pragma once

#include "base/host_port.h"

enum port_answer {
    PORT_SILENT,  // no answer in time, no route, or an unknown name
    PORT_CLOSED,  // the host refuses the connection
    PORT_ACCEPTS, // at one of the host's addresses
};

// Connects to all addresses at the same time, and sets `count` answers. Returns as soon as one
// accepts; those that have not answered by then are PORT_SILENT.
void ports_probe(const struct host_port *addresses, size_t count, uint64_t timeout_ms,
                 enum port_answer *answers);

// Returns whether the host is known to have an address of this machine. All loopback addresses
// count, because Debian gives the machine's own name 127.0.1.1. 0.0.0.0 and :: do not count.
bool ports_host_is_here(const char *host, uint64_t timeout_ms);
