// SPDX-License-Identifier: Apache-2.0
// A checkpoint is the whole state at one slot, as one file of sorted, checksummed records. The same
// file starts a node, brings a lagging peer up to date, and serves as a backup.
//
// The file is "checkpoint/<slot, 16 hex digits>". It has a header (magic, format version, cluster
// id, node, incarnation, state position), chunks of rows with a checksum each, and a trailer with
// the row count and a digest over everything. It is written under a temporary name, synced and
// renamed; then the directory is synced.
#pragma once

#include "base/failure.h"
#include "paxos/types.h"
#include "storage/durable/disk.h"
#include "storage/view/view.h"

struct checkpoint_info {
    struct state_position position; // of the state it holds
    uint64_t bytes;                 // file size
    bool received;                  // written by another node or incarnation
    uint8_t cluster[16];            // the cluster id; set when a file is read
    struct executed executed;       // set when a file is verified
};

// A checkpoint under its temporary name: all rows are copied, but not all are durable.
struct checkpoint_draft;

// Copies the rows of the view, which is not needed afterwards. It does not wait for the device,
// because the database grows for as long as the view is open. Only checkpoint_finish frees the
// draft. After an error nothing is kept. Errors: CORRUPT (the rows differ from what was written
// into the state), DRAINING, DISK_FULL, IO. Thread: in a node, storage maintenance.
//
// `keep_going` gets the size of the file so far, after each chunk and each flushed piece. If it
// returns false, the temporary file is removed and the write fails with DRAINING. It may be NULL.
enum error checkpoint_draft(struct disk *disk, const struct identity *identity, struct view *view,
                            bool (*keep_going)(void *context, uint64_t bytes), void *context,
                            struct checkpoint_draft **draft);
// Makes the checkpoint durable, gives it its final name, and frees the draft. After an error the
// file is removed, unless only the final sync of the directory failed: the complete file then stays
// under its final name.
enum error checkpoint_finish(struct checkpoint_draft *draft, struct checkpoint_info *info);
// Calls checkpoint_draft and checkpoint_finish.
enum error checkpoint_write(struct disk *disk, const struct identity *identity, struct view *view,
                            bool (*keep_going)(void *context, uint64_t bytes), void *context,
                            struct checkpoint_info *info);
// Verifies every checksum in the checkpoint of `slot`, and loads it into the state. If the state is
// already at the checkpoint's position, only the header is read. Errors: MISSING, CORRUPT, FOREIGN
// (format version, cluster, state version), DISK_FULL (the database), IO; `failure` names the file
// and what is wrong.
enum error checkpoint_load(struct disk *disk, const struct identity *identity, paxos_slot slot,
                           struct state *state, struct checkpoint_info *info,
                           struct failure *failure);
// Verifies a checkpoint without loading it. `pace` works like `keep_going` of checkpoint_draft;
// NULL is allowed.
enum error checkpoint_verify(struct disk *disk, const struct identity *identity, paxos_slot slot,
                             bool (*pace)(void *context, uint64_t bytes), void *context,
                             struct checkpoint_info *info, struct failure *failure);
// Like checkpoint_load, but for a backup: a checkpoint of any cluster, in any file. If `state` is
// NULL, it is only verified. `called` is the file's name in error messages.
enum error checkpoint_read_backup(struct disk *disk, const char *name, const char *called,
                                  struct state *state, struct checkpoint_info *info,
                                  struct failure *failure);
// Lists the slots of the checkpoint files, newest first, at most `capacity`. Removes leftover
// temporary files, but keeps partly received checkpoints.
enum error checkpoint_list(struct disk *disk, paxos_slot *slots, size_t capacity, size_t *count);
// Removes all checkpoints except those of the slots in `kept`. The caller names them because the
// newest file may be damaged, and keeping it would cost an intact one. A partly received checkpoint
// stays only if it is newer than all of `kept`.
enum error checkpoint_prune(struct disk *disk, const paxos_slot *kept, size_t count);
