// SPDX-License-Identifier: Apache-2.0
// Decides which cluster serves if several have the same --peers. Pure functions.
//
// `curlewd restore` and `curlewd adopt` make a cluster of one without asking any other node. Such a
// cluster is "doubtful" until it has more than half as many members as its list. Its nodes ask each
// address in the list for its standing. A "rival" is another cluster with the same list. Only the
// answers to a node's own questions count, so no other node can stop it by dialling it.
//
// A node answers STARTING before it asks. So if two nodes start together, at least one of them sees
// the other.
#pragma once

#include "base/bytes.h"
#include "paxos/net/peers.h"
#include "server/config/peer_list.h"

// In the sets of this file, bit i stands for entry i of the list.
struct rivals {
    const struct peer_list *list; // borrowed
    unsigned own_entries;         // the entries that name this node's address
    enum standing_kind phase;     // STARTING, HELD or SERVING
    unsigned holders;             // where the rivals were found that keep this node HELD
    unsigned answered;            // the entries with a result since the phase began
    bool was_reached;             // an address in the list has answered for this cluster
    struct standing answers[PAXOS_VOTERS_MAX];
};

// Returns the `list` of a standing. It depends neither on the numbers nor on their order.
uint64_t rivals_list_hash(const struct peer_list *list);
// Returns the `members` of a standing.
uint16_t rivals_count_members(const struct identity *identity);
bool rivals_is_doubtful(const struct identity *identity, const struct peer_list *list);
bool rivals_is_other_cluster(const struct standing *own, const struct standing *other);
// Returns the entries whose last answer came from a rival.
unsigned rivals_found(const struct rivals *rivals, const struct standing *own);
// Returns the entries that may have a rival, but do not say so because this node has no secret.
// They keep it from beginning to serve.
unsigned rivals_guarded(const struct rivals *rivals);

void rivals_note(struct rivals *rivals, const struct standing *own, size_t entry,
                 const struct standing *answer);
// Forgets the answers, because the questions have ended.
void rivals_forget(struct rivals *rivals);

struct rivals_moment {
    struct standing own;
    bool is_overdue;   // stop waiting for the addresses that have no result
    bool is_replaying; // `own.has_data` may be false only because the journal is not executed yet
};
// Updates `phase` and `holders`. After a change of phase, the caller must start its questions
// again, because an answer to an earlier one may be out of date.
void rivals_decide(struct rivals *rivals, const struct rivals_moment *moment);

// The text of the file that keeps a node held: the cluster id, and a line for each holder.
void rivals_encode(const struct peer_list *list, const uint8_t cluster[16], unsigned holders,
                   struct buffer *into);
// Returns the holders that are still in the list, or none if `text` is about another cluster.
unsigned rivals_decode(const struct peer_list *list, const uint8_t cluster[16], const char *text);
