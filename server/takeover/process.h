// SPDX-License-Identifier: Apache-2.0
// What /proc shows of the ZooKeeper that was started with a certain zoo.cfg.
#pragma once

#include "server/takeover/properties.h"

// Returns the server's process id, or 0 if none is visible. Adds those of its system properties to
// `flags` that configure ZooKeeper, under the keys that zoo.cfg would have for them.
long process_find(const char *zoo_cfg, struct properties *flags);
// Returns the system service that contains the process, such as "zookeeper.service", or NULL.
// Ownership: free.
char *process_service(long process);
