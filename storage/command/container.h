// SPDX-License-Identifier: Apache-2.0
// Tells the container of a lock or group from a container that a client asked for.
//
// The service deletes the container of a lock or group only until a user *claims* it, by setting
// its value or access list. A claimed container stays a container in its row, but readers see it as
// persistent, and the leader does not propose to delete it.
//
// The frozen formats have no field for the origin of a container. Its retention comes from the
// command, so the lowest bit of the milliseconds is the mark: odd for OP_ENTER, even for a client.
#pragma once

#include "storage/command/command.h"

// These round a configured retention up, by at most 1 ms.
static inline uint64_t container_queue_retention(uint64_t configured_ms)
{
    return configured_ms | 1;
}

static inline uint64_t container_client_retention(uint64_t configured_ms)
{
    return configured_ms + configured_ms % 2;
}

// Returns whether the service made a znode for a lock or group. `kind` is an enum znode_kind.
static inline bool container_is_queue(uint8_t kind, uint64_t ttl_ms)
{
    return kind == ZNODE_CONTAINER && ttl_ms % 2 == 1;
}

static inline bool container_is_claimed(uint8_t kind, uint64_t ttl_ms, int32_t version,
                                        int32_t aversion)
{
    return container_is_queue(kind, ttl_ms) && (version != 0 || aversion != 0);
}
