// SPDX-License-Identifier: Apache-2.0
// The pure rule for the room of the cluster. Every node stores every write, so all nodes come to
// the same verdict, from the room of the voters.
//
// The cluster is full if the voters with room are no quorum. A full minority changes nothing: it
// uses up its reserve, and then waits for space (server/host/no_space.h). A node cannot wait for a
// larger --map-size, so one voter that has reached it makes the cluster full too.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct voter_room {
    uint16_t node;
    bool full, map_full;
    uint64_t command_bytes; // as in struct room; UINT64_MAX: unknown
};

struct fullness {
    uint16_t full_node;  // a voter because of which the cluster is full; 0: it is not full
    bool drops_old;      // a majority shares the shortage, so the histories may shrink
    uint64_t bulk_bytes; // how much bulk each node may have under way
};

// `heard` has the `count` voters that this node hears, including itself, of `voters` in all.
struct fullness fullness_judge(const struct voter_room *heard, size_t count, size_t voters);
