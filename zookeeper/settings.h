// SPDX-License-Identifier: Apache-2.0
// The settings for ZooKeeper's clients.
#pragma once

#include "edge/access/access_mode.h"

struct zookeeper_settings {
    uint32_t workers;          // threads, >= 1
    uint32_t work_max;         // see struct command
    uint64_t container_ms;     // how long a container stays without children
    uint32_t timeout_least_ms; // a client's requested session timeout is clamped to these two
    uint32_t timeout_most_ms;
    bool needs_tls;                        // clients on other machines need TLS to get a session
    const struct access_mode *access_mode; // the access mode; borrowed
};
