// SPDX-License-Identifier: Apache-2.0
// The addresses at which a node may be, and the order in which to dial them. Pure.
//
// They are the addresses that its name had last, and its source: the address from which it has last
// connected. An address that the name does not have is a guess. A miss is a TCP connection that has
// not turned out to lead to the node. Addresses take turns after a miss, so that a wrong one cannot
// starve the right one.
#pragma once

#include "paxos/net/lookup.h"

struct candidate {
    union ip_address address;
    bool is_named;      // false: it is a guess
    bool is_source;     // true for at most one
    bool is_news;       // it is the source, and was not dialled since the node connected
    bool tried;         // in the current attempt
    unsigned misses;    // since it last led to the node, or the node connected from it
    uint64_t missed_ms; // time of the last of these; 0: none
};

// Zero it to begin with none.
struct candidates {
    struct candidate all[LOOKUP_ADDRESSES_MAX + 1];
    size_t count;
};

// Returns NULL if the address is not a candidate. Here and below, the result is valid until the
// next call of candidates_set_named or candidates_set_source.
struct candidate *candidates_find(struct candidates *candidates, const union ip_address *address);
// Replaces all addresses but the source. Returns whether one of them is new.
bool candidates_set_named(struct candidates *candidates, const struct lookup_result *result);
void candidates_set_source(struct candidates *candidates, const union ip_address *address);
// Makes all addresses guesses, because the node has another name.
void candidates_outdate(struct candidates *candidates);
// Returns the source if it is news, otherwise NULL.
const struct candidate *candidates_news(const struct candidates *candidates);

void candidates_begin_attempt(struct candidates *candidates);
// Returns the next address to dial in this attempt, or NULL. With `source_only`, it ignores the
// others. A guess is left out after a miss, for a time that doubles from 250 ms to 64 s.
struct candidate *candidates_next(struct candidates *candidates, bool source_only, uint64_t now_ms);
// Returns how long a connection to `address` may wait for the node's hello. The time grows with
// each miss, so that a slow node is reached in the end.
uint64_t candidates_patience_ms(struct candidates *candidates, const union ip_address *address);
