// SPDX-License-Identifier: Apache-2.0
// Each resend without progress doubles the timeout, up to REPEATS_COUNTED times.
#include "server/replication/in_flight.h"

#include "base/assert.h"

enum {
    BYTES_MAX = 4 << 20,       // the leader has room for this much from each node
    SILENT_HEARTBEATS = 5,     // the timeout while the log does not advance
    LOG_ADVANCING_FACTOR = 10, // factor on the timeout while the log advances without our batches
    REPEATS_COUNTED = 5,
};

bool in_flight_has_room(const struct in_flight *in_flight)
{
    return in_flight->count < IN_FLIGHT_MAX && in_flight->bytes < BYTES_MAX;
}

void in_flight_add(struct in_flight *in_flight, uint64_t end, size_t bytes, uint64_t now_ns)
{
    ASSERT(in_flight_has_room(in_flight));
    if (in_flight->count == 0)
        in_flight->ours_ns = in_flight->decided_ns = now_ns;
    size_t at = (in_flight->first + in_flight->count++) % IN_FLIGHT_MAX;
    in_flight->batches[at].end = end;
    in_flight->batches[at].bytes = bytes;
    in_flight->bytes += bytes;
}

void in_flight_update(struct in_flight *in_flight, uint64_t oldest, paxos_slot decided,
                      uint64_t now_ns)
{
    if (decided != in_flight->decided)
        in_flight->decided_ns = now_ns;
    in_flight->decided = decided;
    while (in_flight->count > 0 && in_flight->batches[in_flight->first].end <= oldest) {
        in_flight->bytes -= in_flight->batches[in_flight->first].bytes;
        in_flight->first = (in_flight->first + 1) % IN_FLIGHT_MAX;
        in_flight->count--;
        in_flight->ours_ns = now_ns;
        in_flight->repeats = 0;
    }
}

// The extra wait is added last. It can be a second, which the factors would turn into minutes.
bool in_flight_is_lost(const struct in_flight *in_flight, uint64_t heartbeat_ns, uint64_t wait_ns,
                       uint64_t now_ns)
{
    uint64_t extra_ns = SILENT_HEARTBEATS * wait_ns;
    uint64_t timeout_ns =
        (SILENT_HEARTBEATS * heartbeat_ns + in_flight->bytes / PAXOS_BYTES_PER_US * 1000)
        << in_flight->repeats;

    return in_flight->count > 0 && now_ns - in_flight->ours_ns > timeout_ns + extra_ns &&
           (now_ns - in_flight->decided_ns > timeout_ns + extra_ns ||
            now_ns - in_flight->ours_ns > LOG_ADVANCING_FACTOR * timeout_ns + extra_ns);
}

void in_flight_repeat(struct in_flight *in_flight)
{
    unsigned repeats =
        in_flight->repeats < REPEATS_COUNTED ? in_flight->repeats + 1 : REPEATS_COUNTED;

    *in_flight = (struct in_flight){.decided = in_flight->decided, .repeats = repeats};
}
