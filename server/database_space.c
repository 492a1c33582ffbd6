// SPDX-License-Identifier: Apache-2.0
// The memory limit is read on every call, because it can change while the process runs.
#include "server/database_space.h"

#include "server/memory_limit.h"

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

enum error database_space_read(struct live *live, uint64_t enough, struct state_room *room)
{
    enum error error = live_room(live, enough, room);

    if (error != ERROR_OK || !room->in_memory)
        return error;
    if (room->free_bytes >= enough && memory_left("", room->used_bytes) < enough)
        error = live_room(live, UINT64_MAX, room); // also counts the reusable pages
    uint64_t left = memory_left("", room->used_bytes);
    room->limited_by_map &= room->free_bytes < left + room->reusable_bytes;
    room->free_bytes = smaller(room->free_bytes, left + room->reusable_bytes);
    room->total_bytes = smaller(room->total_bytes, left + room->used_bytes);
    return error;
}

const char *database_space_advice(const struct state_room *room)
{
    if (room->limited_by_map)
        return " action=\"delete znodes, or restart with a larger --map-size\"";
    if (room->in_memory)
        return " action=\"free space in the tmpfs that holds the database, or raise the memory "
               "limit\"";
    return " action=\"free space on the file system of --live-dir, which is in the data directory "
           "by default\"";
}
