// SPDX-License-Identifier: Apache-2.0
// Pieces and probes: see the header.
#include "server/catchup/piece.h"

enum {
    CHEAP_BYTES = 16 << 10, // a probe up to this size never waits
    // A larger one waits until the link has been idle for twice the time that the probe takes on
    // the slowest link. The kernel may still hold the end of the piece, and the reply takes time.
    WAIT_NS_PER_BYTE = 2 * 1000 / PAXOS_BYTES_PER_US,
};

void piece_note_link(struct piece *piece, struct bulk_link link, uint64_t now_ns)
{
    if (link.connection != piece->link.connection)
        *piece = (struct piece){0};
    piece->link = link;
    if (link.busy)
        piece->busy_ns = now_ns;
}

bool piece_covers(const struct piece *piece, paxos_slot slot)
{
    return slot <= piece->last;
}

static bool is_needed(const struct piece *piece, paxos_slot from)
{
    return !piece_covers(piece, from) || (piece->probed != 0 && from == piece->probed + 1);
}

static bool may_probe(const struct piece *piece, uint64_t bytes, uint64_t now_ns)
{
    return !piece->link.busy &&
           (bytes <= CHEAP_BYTES || now_ns >= piece->busy_ns + bytes * WAIT_NS_PER_BYTE);
}

size_t piece_choose(struct piece *piece, const struct entry *entries, size_t count, uint64_t now_ns)
{
    if (is_needed(piece, entries[0].slot)) {
        piece->last = entries[count - 1].slot;
        piece->probed = 0;
        piece->busy_ns = now_ns;
        return count;
    }
    if (!may_probe(piece, entries[0].value->length, now_ns))
        return 0;
    piece->probed = entries[0].slot;
    piece->busy_ns = now_ns;
    return 1;
}
