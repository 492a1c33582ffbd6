// SPDX-License-Identifier: Apache-2.0
// Compares this node's state with those of its peers. Two nodes that execute one log with different rules would otherwise
// diverge unnoticed. Each report has the digest of the sender's state at one slot; the receiver keeps its own digests of the
// latest slots. No node stops because of a difference, since the odd one may be right.
#pragma once

#include <pthread.h>

#include "edge/status.h"
#include "storage/state/state.h"

enum { DIGESTS_KEPT = 8192 }; // slots; a peer that is further behind is not compared

struct slot_digest {
    paxos_slot slot; // 0: none
    uint64_t digest;
};

struct digests {
    pthread_mutex_t lock;
    struct slot_digest newest;
    struct slot_digest ring[DIGESTS_KEPT]; // by slot
};

// What is known about one peer. All zero at the start.
struct comparison {
    enum likeness likeness;    // at the slot that was compared last
    paxos_slot different_slot; // DIFFERENT: the first slot at which that was seen
    struct slot_digest ahead;  // the peer's, until this node has executed that slot
};

// Thread of all functions: any.
void digests_init(struct digests *digests);
void digests_deinit(struct digests *digests);
// The state has reached this position.
void digests_note(struct digests *digests, const struct state_position *position);
struct slot_digest digests_newest(struct digests *digests);
// A peer has reported its digest. One without a slot, as from 0.2.0, makes the likeness unknown.
void digests_compare(struct digests *digests, struct slot_digest theirs,
                     struct comparison *comparison);
