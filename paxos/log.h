// SPDX-License-Identifier: Apache-2.0
// The part of the log that the core holds, in a ring: the entries above the executed slot, and some
// executed ones for followers that lag a little. Older entries are in the journal.
#pragma once

#include "base/errors.h"
#include "paxos/types.h"

enum {
    LOG_RING = 2 * PAXOS_WINDOW,
    LOG_RETAINED_MAX = PAXOS_WINDOW, // executed entries that are kept
    // With a lower limit, large values push a healthy follower out of the retained log, and it
    // needs checkpoints.
    LOG_RETAINED_BYTES_MAX = 2 * PAXOS_WINDOW_BYTES_MAX, // limit on their values in memory
    // A follower takes no more entries once the values above `applied` reach this size. Only slow
    // execution causes that, because the undecided values are limited to PAXOS_WINDOW_BYTES_MAX.
    LOG_OPEN_BYTES_MAX = 8 * PAXOS_WINDOW_BYTES_MAX,
};

struct paxos_log {
    paxos_slot first;         // lowest slot in the ring; last + 1 when the ring is empty
    paxos_slot last;          // last slot of the log
    paxos_slot applied;       // last executed slot; first <= applied + 1
    struct hash128 last_hash; // chain hash at last
    struct hash128 base_hash; // chain hash at first - 1
    size_t open_bytes;        // size of the values above `applied`
    size_t retained_bytes;    // size of the values up to `applied`
    struct entry ring[LOG_RING];
};

// Initialises an empty log that ends at `slot` with `hash`, and is executed up to there.
void paxos_log_init(struct paxos_log *log, paxos_slot slot, struct hash128 hash);
void paxos_log_deinit(struct paxos_log *log);
// Appends a copy of the entry and takes a reference to its value. Asserts that its slot is last +
// 1, that prev_hash matches, and that fewer than PAXOS_WINDOW entries are above `applied`.
void paxos_log_append(struct paxos_log *log, const struct entry *entry);
// Drops the entries above `slot`. Requires applied <= slot <= last.
void paxos_log_truncate(struct paxos_log *log, paxos_slot slot);
// Marks everything up to `slot` as executed. Keeps at most `retain` executed entries.
void paxos_log_advance(struct paxos_log *log, paxos_slot slot, size_t retain);
// Requires first <= slot <= last.
const struct entry *paxos_log_entry(const struct paxos_log *log, paxos_slot slot);
// Returns whether the chain hash at `slot` is known: first - 1 <= slot <= last.
bool paxos_log_knows(const struct paxos_log *log, paxos_slot slot);
// Returns the chain hash at `slot`. Requires paxos_log_knows.
struct hash128 paxos_log_hash(const struct paxos_log *log, paxos_slot slot);
// Returns the size of the values in the slots (after, to]. Requires first <= after + 1 and to <=
// last.
size_t paxos_log_bytes(const struct paxos_log *log, paxos_slot after, paxos_slot to);
