// SPDX-License-Identifier: Apache-2.0
// Remembers the slot that last changed each session, lock entry, user and token, by its id
// (state_changed_ids). Memory is bounded: for an id that was forgotten, the answer is a later slot.
//
// Thread: any.
#pragma once

#include "storage/state/state.h"

struct recent_changes;

// Remembers between `kept` and twice as many ids.
struct recent_changes *recent_changes_new(size_t kept);
void recent_changes_free(struct recent_changes *changes);
// Forgets everything, for a state that was recovered or installed at this position.
void recent_changes_restart(struct recent_changes *changes, const struct state_position *position);
// Records the entry that the state has just executed.
void recent_changes_add(struct recent_changes *changes, const struct state *state);

// The newest entry that is recorded.
struct changes_end {
    paxos_slot slot;
    uint64_t zxid;
};

// Stores a slot for each id, such that no later slot up to the returned end has changed that id.
struct changes_end recent_changes_find(struct recent_changes *changes, const uint64_t *ids,
                                       size_t count, paxos_slot *slots);
