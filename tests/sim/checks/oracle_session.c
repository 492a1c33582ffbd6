// SPDX-License-Identifier: Apache-2.0
// Checks that no session expires early. After a reply that confirms a session, it must last for its
// whole timeout from the time of the request, measured by the fastest possible node clock.
#include <inttypes.h>

#include "base/memory.h"
#include "tests/sim/checks/oracle_internal.h"
#include "tests/sim/clients/lock_client.h"
#include "tests/sim/clients/workload.h"

#define SETTLED_NS (2 * SECOND_NS)        // a quiet cluster has a leader by then
#define KNOWN_NS   (300 * MILLISECOND_NS) // time for one tick and one message

static uint64_t hash_of(const struct blob *command)
{
    return hash64(command->data, command->length, 0) | 1;
}

void oracle_proposed(struct world *world, const struct blob *command)
{
    map_put(&world->oracle->proposed, hash_of(command), world);
}

bool oracle_was_proposed(const struct world *world, uint64_t command_hash)
{
    return map_get(&world->oracle->proposed, command_hash | 1) != NULL;
}

// Returns whether the reply confirmed that the session is alive.
static bool promises_time(const struct operation *operation)
{
    if (operation->status != OPERATION_OK)
        return false;
    return operation->asks == ASKS_RENEWAL
               ? !operation->gone
               : (operation->asks == ASKS_OPEN || operation->asks == ASKS_BIND) &&
                     operation->changed;
}

// In mode quiet, any answered request with the session's credential also keeps it alive, once the
// leader has had time to hear of it. That time counts from the reply, because a slow node delays
// both. A node that has not executed the opening yet cannot check the credential, and reports
// nothing.
static bool keeps_alive(const struct world *world, const struct operation *operation,
                        uint64_t at_ns)
{
    return world->mode == MODE_QUIET && operation->status == OPERATION_OK && !operation->gone &&
           operation->found_session && operation->invoked_ns > SETTLED_NS &&
           operation->completed_ns + KNOWN_NS < at_ns;
}

void oracle_expired(struct world *world, uint64_t session, uint32_t timeout_ms, paxos_slot slot)
{
    enum { FASTEST_TENTHS = 11 };
    const struct history *history = workload_history(world);
    uint64_t at_ns = world->oracle->slots[slot - 1].decided_ns;

    world_count(world, COUNT_EXPIRED);
    for (size_t i = 0; i < history->count; i++) {
        const struct operation *operation = &history->operations[i];
        if (operation->session != session ||
            (!promises_time(operation) && !keeps_alive(world, operation, at_ns)))
            continue;
        uint64_t least_ns = timeout_ms * MILLISECOND_NS * 10 / FASTEST_TENTHS;
        if (at_ns < operation->invoked_ns + least_ns)
            world_fail(world, SIM_CORRECTNESS, "early-expiry",
                       "session %" PRIu64 " of %u ms expired at %" PRIu64 " ms (slot %" PRIu64
                       "), but a request sent at %" PRIu64 " ms had renewed it",
                       session, timeout_ms, at_ns / MILLISECOND_NS, slot,
                       operation->invoked_ns / MILLISECOND_NS);
    }
}

void oracle_ended(struct world *world, uint64_t session, paxos_slot slot, bool silent)
{
    lock_clients_ended(world, session, world->oracle->slots[slot - 1].decided_ns, silent);
}
