// SPDX-License-Identifier: Apache-2.0
// Rebuilds the state from a data directory: loads the newest usable checkpoint, then replays the
// journal. This is the only way to start, so every start tests it.
#pragma once

#include "paxos/paxos.h"
#include "storage/durable/checkpoint.h"
#include "storage/durable/journal.h"
#include "storage/state/state.h"

struct recovery_settings {
    struct paxos_config config; // of the core; node and boot are taken from the identity
    uint32_t segment_bytes;     // of the journal; 0: JOURNAL_SEGMENT_BYTES
    // Recover the data before damage that loses something, instead of failing. A node must not run
    // with the result, because it may have promised or accepted more.
    bool up_to_damage;
    bool skips_covered; // see struct journal_handler
};

struct recovery_result {
    struct journal *journal;           // open for appending
    struct paxos *paxos;               // recovered, not started
    struct checkpoint_info checkpoint; // the one that was loaded; slot 0 if none
    paxos_slot older_checkpoint;       // the one before it, 0 if none
    bool damaged;    // damage was found but nothing was lost; a new checkpoint is due
    bool unverified; // set by the caller: the state is the one that adopt left
};

// Recovers into `state`. Its existing contents are kept only if they match the checkpoint. Without
// `up_to_damage`, it fails rather than lose data: a damaged checkpoint is skipped only if an older
// one and the journal cover everything, and a damaged part of the journal only if the checkpoint
// covers it. The first start records in the identity that the journal exists.
// Errors: CORRUPT, FOREIGN, IO, DISK_FULL, with a message. Ownership: the caller closes `journal`
// and `paxos`.
enum error recovery_run(struct disk *disk, struct identity *identity,
                        const struct recovery_settings *settings, struct state *state,
                        struct recovery_result *result, struct failure *failure);
