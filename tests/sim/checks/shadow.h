// SPDX-License-Identifier: Apache-2.0
// A shadow is an independent model of the acceptor's state on a disk. It is built from flushed
// records or read from the journal, without the core. The oracles compare each outgoing vote with
// it, and compare it with the disk after every restart.
#pragma once

#include "base/failure.h"
#include "paxos/types.h"
#include "storage/durable/disk.h"

struct shadow_gone {
    paxos_slot slot;
    struct hash128 hash;
};

struct shadow {
    uint64_t epoch; // epoch of the newest record; 0 if there is none
    struct ballot promised;
    struct ballot log_ballot;
    paxos_slot base; // the log is known above this slot
    struct hash128 base_hash;
    paxos_slot last;
    struct hash128 *hashes; // hashes of the slots base + 1 .. last
    size_t capacity;
    paxos_slot decided;       // highest decided slot recorded in the journal
    paxos_slot promised_last; // lowest last slot that a PROMISE of `promised` can claim
    // Entries from `promised_last` on that LEARN or INSTALL has removed since that promise.
    struct shadow_gone *gone;
    size_t gone_count;
    bool drops;             // after a LEARN: the next entry replaces an existing one
    struct hash128 dropped; // hash of the replaced entry
    paxos_slot covered;     // during shadow_read: the slot of the checkpoint
};

void shadow_deinit(struct shadow *shadow);
void shadow_copy(struct shadow *to, const struct shadow *from);
// Applies a record that became durable. Returns false if it does not fit the records before it.
bool shadow_record(struct shadow *shadow, const struct paxos_record *record);
// Reads the shadow from a copy of the disk, which has a checkpoint at slot `covered`.
enum error shadow_read(struct shadow *shadow, struct disk *disk, const struct identity *identity,
                       uint32_t segment_bytes, paxos_slot covered, struct failure *failure);
// Returns whether both have the same epoch, ballots and log.
bool shadow_equal(const struct shadow *a, const struct shadow *b);
// Returns whether the log has this slot with this hash. Slots at or below the base are assumed to
// match.
bool shadow_holds(const struct shadow *shadow, paxos_slot slot, struct hash128 hash);
// Like shadow_holds, but without that assumption: returns false for slots below the base.
bool shadow_shows(const struct shadow *shadow, paxos_slot slot, struct hash128 hash);
// Like shadow_shows, but also accepts an entry that ended the log at or after the current promise,
// and that decided entries have since replaced.
bool shadow_held(const struct shadow *shadow, paxos_slot slot, struct hash128 hash);
