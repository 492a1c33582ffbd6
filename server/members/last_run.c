// SPDX-License-Identifier: Apache-2.0
// Only decided slots count, because the undecided end of a log may have been replaced by a shorter
// one.
#include "server/members/last_run.h"

#include <inttypes.h>
#include <string.h>

static bool is_same_directory(const struct node_met *met, uint16_t node,
                              const uint8_t incarnation[16])
{
    return met->node == node && memcmp(met->incarnation, incarnation, sizeof met->incarnation) == 0;
}

void last_run_note_accepted(struct last_run *last_run, const struct node_met *met)
{
    if (!is_same_directory(&last_run->met, met->node, met->incarnation))
        last_run->executed = 0;
    last_run->met = *met;
}

void last_run_note_executed(struct last_run *last_run, uint16_t node, paxos_slot executed)
{
    if (last_run->met.node == node && executed > last_run->executed)
        last_run->executed = executed;
}

// The accepted run itself is not checked, because its log has grown since its hello was made. A
// hello from an earlier run is a late one, which the identity refuses.
bool last_run_refuses(const struct last_run *last_run, const struct hello *hello,
                      struct failure *why)
{
    const struct node_met *met = &last_run->met;

    if (!is_same_directory(met, hello->node, hello->incarnation) || hello->boot < met->boot ||
        hello->run == met->runs.of[met->boot % PAXOS_RUNS_KEPT] ||
        hello->log_end >= last_run->executed)
        return false;
    failure_set(
        why, ERROR_FOREIGN,
        "node %u runs from an older copy of its data directory (its log ends at slot %" PRIu64
        ", and it had executed slot %" PRIu64
        "): its later votes are lost; put the newest directory back",
        (unsigned)hello->node, hello->log_end, last_run->executed);
    return true;
}
