// SPDX-License-Identifier: Apache-2.0
// The rules for the order of an acceptor's records. They are asserted when appending and checked in
// recovery, so the journal never writes what it could not open again. Private to
// storage/durable/journal*.c.
#pragma once

#include <stdbool.h>

#include "paxos/types.h"

struct journal_rules {
    struct paxos_scalars scalars; // after all records so far
    bool started;                 // a group was seen
    paxos_slot settled;           // highest slot known to be decided before the current group
    uint32_t pending; // entries that the last SYNC or LEARN announced and that are still to come
    // Hashes of the slots from `base` to scalars.last, to check the hash of a SYNC. NULL while
    // appending.
    struct hash128 *hashes; // owned
    size_t hash_capacity;
    paxos_slot base;
};

// The next three return NULL, or a clause that says what is wrong.

// Checks the head of a group. The first head is trusted, but if `is_first` is set it must show an
// empty log. If `track` is set for the first head, hashes are kept from there on.
const char *journal_rules_begin(struct journal_rules *rules, const struct paxos_scalars *scalars,
                                bool is_first, bool track);
const char *journal_rules_record(struct journal_rules *rules, const struct paxos_record *record);
const char *journal_rules_end(const struct journal_rules *rules);
// Frees the hashes. The rules still work, but without checking against them.
void journal_rules_forget(struct journal_rules *rules);
