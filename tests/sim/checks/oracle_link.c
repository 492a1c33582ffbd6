// SPDX-License-Identifier: Apache-2.0
// Checks that a leader does not resend entries when nothing is lost. On a saturated link, resending
// would only add to the congestion.
#include "server/replication/forward.h"
#include "tests/sim/checks/oracle_internal.h"

enum {
    REPEATED_MAX = 1 << 20, // bytes; small repeats are harmless
    REPEATED_PERCENT = 15,  // of the bytes that a lagging node needed; in addition, for catch-up
};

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

void oracle_sent_piece(struct node *node, const uint8_t *data, size_t length)
{
    struct paxos_message message;

    if (node->world->mode != MODE_QUIET || data[0] != FRAME_PAXOS ||
        paxos_message_decode(data + 1, length - 1, &message) != ERROR_OK)
        return;
    struct pieces *pieces = &node->world->oracle->pieces[node->index][message.to - 1];
    for (uint32_t i = 0; i < message.entry_count; i++) {
        const struct entry *entry = &message.entries[i];
        if (entry->slot <= pieces->last) {
            pieces->repeated_bytes += entry->value->length;
        } else {
            pieces->new_bytes += entry->value->length;
            pieces->last = entry->slot;
        }
    }
    uint16_t to = message.to;
    paxos_message_release(&message);
    if (pieces->repeated_bytes > REPEATED_MAX + pieces->new_bytes * REPEATED_PERCENT / 100)
        world_fail(node->world, SIM_CORRECTNESS, "pieces",
                   "node %u has sent node %u %zu bytes of its journal, and %zu bytes again",
                   node->id, to, pieces->new_bytes, pieces->repeated_bytes);
}
