// SPDX-License-Identifier: Apache-2.0
// Copies a checkpoint from one data directory to another. It is read and written in ranges, and
// becomes a checkpoint only after all its checksums are verified.
//
// Thread: one at a time. Another thread may run checkpoint_write and checkpoint_prune concurrently.
#pragma once

#include "storage/durable/checkpoint.h"

// Identifies a checkpoint file within the cluster. Two nodes' files for the same slot hold the same
// rows but still differ, because the header names the writer. Their ranges must not be mixed.
struct checkpoint_file {
    paxos_slot slot;
    uint64_t bytes;
    uint64_t tag; // hash of the header and the trailer, which covers the rest
};

// ---- The sender --------------------------------------------------------------------------------

// Describes the checkpoint file of `slot` in *file. Errors: MISSING (never written, removed, or too
// short), CORRUPT (unreadable), IO.
enum error checkpoint_find(struct disk *disk, paxos_slot slot, struct checkpoint_file *file);
// Reads up to *length bytes of the checkpoint file of `slot`, and sets *length to the number read,
// which is less only at the end of the file. Errors: MISSING (never written, or removed), CORRUPT
// (unreadable), IO.
enum error checkpoint_read(struct disk *disk, paxos_slot slot, uint64_t offset, void *into,
                           size_t *length);

// ---- The receiver: file "checkpoint/<slot>-<tag>.part" -----------------------------------------

struct checkpoint_part;

// Starts to receive a file, or resumes an earlier attempt at the same file. Removes all other
// ".part" files. Sets *offset to the number of bytes already received. Errors: those of the disk.
enum error checkpoint_part_open(struct disk *disk, const struct checkpoint_file *file,
                                struct checkpoint_part **part, uint64_t *offset);
// Closes the part but keeps its file. NULL is allowed.
void checkpoint_part_close(struct checkpoint_part *part);
// Closes the part and removes its file. Errors: IO.
enum error checkpoint_part_drop(struct checkpoint_part *part);
// Appends to the file. Syncs from time to time, so that a journal flush never queues behind the
// whole file. Errors: IO, DISK_FULL.
enum error checkpoint_part_write(struct checkpoint_part *part, const void *data, size_t length);
// Syncs and verifies the complete file, and durably gives it its final name. Always closes the
// part. Errors: CORRUPT or FOREIGN (the file is removed), MISSING (checkpoint_prune has removed it,
// because this node has a checkpoint that is at least as new), DISK_FULL, IO.
enum error checkpoint_part_finish(struct checkpoint_part *part, const struct identity *identity,
                                  struct checkpoint_info *info, struct failure *failure);
