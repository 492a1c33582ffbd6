// SPDX-License-Identifier: Apache-2.0
// A node that hears no quorum refuses nothing: the others may have room, and its clients must go on
// to them.
#include "server/room/fullness.h"

// Equal disks do not fill at the same moment. A voter with less room for commands than this shares
// the shortage of a full one.
enum { SHORT_BYTES = 4 << 20 };

static uint64_t room_of(const struct voter_room *voter)
{
    return voter->full ? 0 : voter->command_bytes;
}

static size_t count_with(const struct voter_room *heard, size_t count, uint64_t bytes)
{
    size_t found = 0;

    for (size_t i = 0; i < count; i++)
        found += room_of(&heard[i]) >= bytes;
    return found;
}

struct fullness fullness_judge(const struct voter_room *heard, size_t count, size_t voters)
{
    size_t quorum = voters / 2 + 1, with_room = 0;
    const struct voter_room *cause = NULL;
    uint64_t bytes = 0; // the most that each voter of some quorum can take

    if (count < quorum)
        return (struct fullness){.bulk_bytes = UINT64_MAX};
    for (const struct voter_room *voter = heard; voter < heard + count; voter++) {
        with_room += !voter->full;
        if (voter->full && (cause == NULL || (voter->map_full && !cause->map_full)))
            cause = voter;
        if (room_of(voter) > bytes && count_with(heard, count, room_of(voter)) >= quorum)
            bytes = room_of(voter);
    }
    if (cause != NULL && (cause->map_full || with_room < quorum))
        return (struct fullness){.full_node = cause->node,
                                 .drops_old =
                                     count - count_with(heard, count, SHORT_BYTES) >= quorum};
    // Bulk must fit even if all nodes send some. One command may pass while any room is left.
    return (struct fullness){.bulk_bytes = bytes / (voters > 1 ? voters : 2) + (bytes > 0)};
}
