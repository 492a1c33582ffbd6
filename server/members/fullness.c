// SPDX-License-Identifier: Apache-2.0
// A voter that is silent or waits for space stores nothing, so refusing writes would not help it.
#include "server/members/fullness.h"

enum { SILENT_NS = 1000000000 };

// Bulk that is under way must fit into the spare room of each voter, even if all nodes send some.
// At least one command may pass while any room is left.
static uint64_t share_of(uint64_t spare_bytes, size_t voters)
{
    return spare_bytes / voters + (spare_bytes > 0);
}

struct fullness fullness_judge(const struct own_room *own, const struct paxos_members *voters,
                               const struct core_loop_peer *peers, size_t count, uint64_t now_ns)
{
    size_t with_room = paxos_members_contain(voters, own->node);
    uint64_t spare_bytes = own->spare_bytes;
    uint16_t full_node = 0;
    bool map_full = false;

    if (own->full)
        return (struct fullness){.room.refuses = REFUSES_GROWTH, .full_node = own->node};
    for (const struct core_loop_peer *peer = peers; peer < peers + count; peer++) {
        const struct report *report = &peer->report;
        if (!paxos_members_contain(voters, peer->node) || peer->heard_ns == 0 ||
            now_ns > peer->heard_ns + SILENT_NS || report->waits_for_space)
            continue;
        if (report->disk_full && !map_full)
            full_node = peer->node;
        map_full |= report->map_full;
        with_room += !report->disk_full;
        // A voter that is not ready may execute nothing for a long time.
        if (report->has_room && report->reason[0] == '\0' && report->spare_bytes < spare_bytes)
            spare_bytes = report->spare_bytes;
    }
    if (full_node == 0)
        return (struct fullness){.room.bulk_bytes =
                                     share_of(spare_bytes, voters->count > 1 ? voters->count : 2)};
    bool needed = map_full || with_room <= voters->count / 2;
    return (struct fullness){.room.refuses = needed ? REFUSES_GROWTH : REFUSES_BULK,
                             .full_node = full_node};
}
