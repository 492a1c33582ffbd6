// SPDX-License-Identifier: Apache-2.0
// Durations are measured between completions: while jobs are queued, the next one begins when the
// previous one ends.
#include "server/replication/fitness.h"

#include "base/assert.h"
#include "base/numbers.h"

void fitness_issue(struct fitness_part *part, uint64_t number, uint64_t now_ns)
{
    if (part->issued == part->done)
        part->since_ns = now_ns;
    part->issued = number;
}

// The first measurement overwrites this estimate.
void fitness_expect(struct fitness_part *part, uint64_t duration_ns)
{
    part->took_ns[0] = duration_ns;
}

void fitness_done(struct fitness_part *part, uint64_t number, uint64_t now_ns)
{
    ASSERT(number >= part->done); // jobs complete in the order of issue
    part->took_ns[part->took_count++ % FITNESS_KEPT] = now_ns - part->since_ns + 1;
    part->done = number;
    part->since_ns = now_ns;
}

void fitness_tick(struct fitness *fitness, uint64_t now_ns)
{
    fitness->gap_ns = fitness->ticked_ns != 0 ? now_ns - fitness->ticked_ns : 0;
    fitness->ticked_ns = now_ns;
}

static struct paxos_delay delay_of(const struct fitness *fitness, const struct fitness_part *part,
                                   uint64_t now_ns)
{
    // Another thread may have read the clock before it got its copy of `fitness`.
    uint64_t waiting_ns =
        part->issued > part->done ? larger(now_ns, part->since_ns) - part->since_ns : 0;
    uint64_t longest_ns = 0;

    for (size_t i = 0; i < FITNESS_KEPT; i++)
        longest_ns = larger(longest_ns, part->took_ns[i]);
    return (struct paxos_delay){.usual_us = (longest_ns + 999) / 1000,
                                .waiting_us = larger(waiting_ns, fitness->gap_ns) / 1000};
}

struct paxos_health fitness_health(const struct fitness *fitness, uint64_t now_ns)
{
    return (struct paxos_health){.flush = delay_of(fitness, &fitness->flush, now_ns),
                                 .execute = delay_of(fitness, &fitness->execute, now_ns)};
}
