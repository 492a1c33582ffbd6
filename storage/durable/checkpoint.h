// SPDX-License-Identifier: Apache-2.0
// Checkpoints: the whole state at one slot as one file of sorted, checksummed records. The same
// file starts a node, brings a lagging peer up to date and is a backup.
//
// File "checkpoint/<slot, 16 hex digits>": header (magic, format version, cluster id, node,
// incarnation, state position), chunks of rows with a checksum each, trailer with the row count and
// a digest over everything. Written under a temporary name, synced, renamed, directory synced.
#pragma once

#include "base/failure.h"
#include "paxos/types.h"
#include "storage/durable/disk.h"
#include "storage/state/state.h"

struct checkpoint_info {
    struct state_position position; // of the state it holds
    uint64_t bytes;                 // file size
    bool received;                  // another node, or another disk, has written it
    uint8_t cluster[16];            // whose state it is; set by whoever reads a file
    struct executed executed;       // set by whoever verifies a file
};

// How the caller controls a checkpoint while it is written.
struct checkpoint_pace {
    // Called after each chunk, and each piece that is flushed, with the size of the file so far. NULL: the
    // checkpoint is written to its end. False: the temporary file is removed, ERROR_DRAINING.
    bool (*go_on)(void *context, uint64_t bytes);
    void *context;
    // True: checkpoint_draft does not wait for the device. The view is open for a shorter time, but the
    // file lies in the page cache until checkpoint_finish. go_on may set it.
    bool hurry;
};

// A checkpoint without its name: all rows are copied, but not all are durable.
struct checkpoint_draft;

// Copies the rows of the view, which is not needed afterwards. Only checkpoint_finish frees the draft.
// `pace` must live until then. Errors: CORRUPT when the rows are not what was written into the state; after
// any error nothing is kept. Thread: bulk.
enum error checkpoint_draft(struct disk *disk, const struct identity *identity, struct view *view,
                            struct checkpoint_pace *pace, struct checkpoint_draft **draft);
// Returns when the checkpoint is durable and has its name. After an error nothing is kept.
enum error checkpoint_finish(struct checkpoint_draft *draft, struct checkpoint_info *info);
// Both in one call.
enum error checkpoint_write(struct disk *disk, const struct identity *identity, struct view *view,
                            bool (*go_on)(void *context, uint64_t bytes), void *context,
                            struct checkpoint_info *info);
// Verifies every checksum of the file of that slot and loads it into the state. If the state is at
// the checkpoint's position already, only the header is read. Errors: MISSING, CORRUPT, FOREIGN
// (format version, cluster, state version) with a sentence that names the file and what is wrong.
enum error checkpoint_load(struct disk *disk, const struct identity *identity, paxos_slot slot,
                           struct state *state, struct checkpoint_info *info,
                           struct failure *failure);
// Verifies without loading. `pace` as in checkpoint_write; NULL is allowed.
enum error checkpoint_verify(struct disk *disk, const struct identity *identity, paxos_slot slot,
                             bool (*pace)(void *context, uint64_t bytes), void *context,
                             struct checkpoint_info *info, struct failure *failure);
// The same of a backup: a checkpoint of any cluster, in any file. Without a state it is only verified. `called`:
// how the sentence names it.
enum error checkpoint_read_backup(struct disk *disk, const char *name, const char *called,
                                  struct state *state, struct checkpoint_info *info,
                                  struct failure *failure);
// Slots of the checkpoint files, newest first, at most `capacity`; removes temporary leftovers, but not
// what was received so far of a checkpoint of another node.
enum error checkpoint_list(struct disk *disk, paxos_slot *slots, size_t capacity, size_t *count);
// Removes all files but those of these slots. Named, and not just the newest ones, because a file
// with a higher slot may be damaged: counting it would remove a whole one instead. Of what was received
// of others only what is newer than all of these stays.
enum error checkpoint_prune(struct disk *disk, const paxos_slot *kept, size_t count);
