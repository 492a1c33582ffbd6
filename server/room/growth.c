// SPDX-License-Identifier: Apache-2.0
// The database may take half of its disk's free space above the reserve. The other half is for the
// journal, which grows until a later checkpoint succeeds. That checkpoint starts with the database
// pages that this one has left free.
#include "server/room/growth.h"

bool growth_is_tight(const struct room *room, uint64_t journal_bytes)
{
    return room->full || room->disk.spare / 2 < journal_bytes;
}

struct growth growth_begin(const struct growth_start *start)
{
    struct growth growth = {.used_bytes = start->room.used_bytes,
                            .disk_bytes = start->disk_bytes / 2,
                            .least_bytes = start->reserve_bytes};

    // Writes from other nodes still arrive. The database must not fill up, because that ends the
    // process.
    if (start->is_last_resort) {
        growth.disk_bytes = UINT64_MAX;
        growth.least_bytes = start->reserve_bytes / 2;
    }
    return growth;
}

bool growth_is_blocked_by_view(const struct growth *growth, const struct state_room *room)
{
    return room->free_bytes < growth->least_bytes &&
           room->free_bytes + room->held_bytes >= growth->least_bytes + growth->least_bytes / 16;
}

bool growth_is_bearable(const struct growth *growth, const struct state_room *room)
{
    // A database that was installed from another node may be smaller.
    uint64_t grown =
        room->used_bytes > growth->used_bytes ? room->used_bytes - growth->used_bytes : 0;

    return grown <= growth->disk_bytes && !growth_is_blocked_by_view(growth, room);
}
