// SPDX-License-Identifier: Apache-2.0
// Checks that a leader does not resend entries when nothing is lost. On a saturated link, resending
// would only add to the congestion.
#include "tests/sim/oracle_internal.h"

enum { REPEATED_MAX = 1 << 20 }; // bytes; small repeats are harmless

void oracle_sent_entries(struct node *node, const struct paxos_message *message)
{
    struct sent *sent = &node->world->oracle->sent[node->index][message->to - 1];
    uint64_t met_ns = node->world->swarm.away_ns + SECOND_NS; // all connections exist by then

    if (node->world->mode != MODE_QUIET || message->entry_count == 0 ||
        (message->type != MESSAGE_ACCEPT && message->type != MESSAGE_ACCEPT_SYNC))
        return;
    if (ballot_compare(sent->ballot, message->ballot) != 0)
        *sent = (struct sent){.ballot = message->ballot};
    for (uint32_t i = 0; i < message->entry_count; i++) {
        const struct entry *entry = &message->entries[i];
        if (entry->slot > sent->last)
            sent->last = entry->slot;
        else if (node->world->now_ns > met_ns)
            sent->repeated_bytes += entry->value->length;
    }
    if (sent->repeated_bytes > REPEATED_MAX)
        world_fail(node->world, SIM_CORRECTNESS, "repeats",
                   "node %u has sent %zu bytes to node %u twice", node->id, sent->repeated_bytes,
                   message->to);
}
