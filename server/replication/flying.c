// SPDX-License-Identifier: Apache-2.0
// Each resend without progress doubles the timeout, up to REPEATS_COUNTED times.
#include "server/replication/flying.h"

#include "base/assert.h"

enum {
    BYTES_MAX = 4 << 20,       // the leader has room for this much from each node
    SILENT_HEARTBEATS = 5,     // the timeout while the log does not advance
    LOG_ADVANCING_FACTOR = 10, // factor on the timeout while the log advances without our batches
    REPEATS_COUNTED = 5,
};

bool flying_has_room(const struct flying *flying)
{
    return flying->count < FLYING_MAX && flying->bytes < BYTES_MAX;
}

void flying_add(struct flying *flying, uint64_t end, size_t bytes, uint64_t now_ns)
{
    ASSERT(flying_has_room(flying));
    if (flying->count == 0)
        flying->ours_ns = flying->decided_ns = now_ns;
    size_t at = (flying->first + flying->count++) % FLYING_MAX;
    flying->batches[at].end = end;
    flying->batches[at].bytes = bytes;
    flying->bytes += bytes;
}

void flying_update(struct flying *flying, uint64_t oldest, paxos_slot decided, uint64_t now_ns)
{
    if (decided != flying->decided)
        flying->decided_ns = now_ns;
    flying->decided = decided;
    while (flying->count > 0 && flying->batches[flying->first].end <= oldest) {
        flying->bytes -= flying->batches[flying->first].bytes;
        flying->first = (flying->first + 1) % FLYING_MAX;
        flying->count--;
        flying->ours_ns = now_ns;
        flying->repeats = 0;
    }
}

bool flying_is_lost(const struct flying *flying, uint64_t heartbeat_ns, uint64_t now_ns)
{
    uint64_t timeout_ns =
        (SILENT_HEARTBEATS * heartbeat_ns + flying->bytes / PAXOS_BYTES_PER_US * 1000)
        << flying->repeats;

    return flying->count > 0 && now_ns - flying->ours_ns > timeout_ns &&
           (now_ns - flying->decided_ns > timeout_ns ||
            now_ns - flying->ours_ns > LOG_ADVANCING_FACTOR * timeout_ns);
}

void flying_repeat(struct flying *flying)
{
    unsigned repeats = flying->repeats < REPEATS_COUNTED ? flying->repeats + 1 : REPEATS_COUNTED;

    *flying = (struct flying){.decided = flying->decided, .repeats = repeats};
}
