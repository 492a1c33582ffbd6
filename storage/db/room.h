// SPDX-License-Identifier: Apache-2.0
// The room that the database has used and has left, and the memory that it may take.
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct state_room {
    uint64_t used_bytes;      // the size of the environment, including free pages
    uint64_t allocated_bytes; // the part of it that takes space in the file system
    uint64_t front_bytes;     // the part of it that is not in the file (front.h)
    uint64_t free_bytes;      // the smaller of the next two
    uint64_t map_free_bytes;  // within the limit
    uint64_t disk_free_bytes; // within the file system
    uint64_t reusable_bytes;  // the part of `disk_free_bytes` in free pages of the environment
    uint64_t held_bytes;      // freed by writes, but needed by open views
    uint64_t total_bytes;     // the limit or the file system, whichever is smaller
    uint64_t disk_bytes;      // the file system
    bool in_memory;           // the file system is a tmpfs
};

struct state_memory {
    uint64_t available_bytes; // the process could still take so much
    uint64_t own_bytes;       // it holds so much, apart from mapped files
    bool is_busy;             // speed matters more than the memory of free pages
};
