// SPDX-License-Identifier: Apache-2.0
// A checkpoint file that is kept open for a download. It stays readable after the checkpoint is
// removed, and keeps using disk space until it is closed. Therefore it can be revoked at any time.
#pragma once

#include "base/fifo.h"
#include "storage/durable/checkpoint.h"
#include "storage/durable/checkpoint_transfer.h"

struct loan;

// Opens the checkpoint that `info` describes. Errors: MISSING, IO. Ownership: loan_unref.
enum error loan_new(struct disk *disk, const struct checkpoint_info *info, struct loan **loan);
struct loan *loan_ref(struct loan *loan);
// Thread: any. NULL is allowed.
void loan_unref(struct loan *loan);
// Returns whether there are references besides the caller's.
bool loan_is_shared(struct loan *loan);
// Revokes the download: closes the file, so that its space can be freed. Later reads get MISSING.
// Thread: any.
void loan_recall(struct loan *loan);
// Reads exactly `length` bytes. Errors: MISSING (revoked), IO. Thread: any.
enum error loan_read(struct loan *loan, uint64_t offset, void *into, size_t length);
const struct checkpoint_file *loan_file(const struct loan *loan);
uint64_t loan_zxid(const struct loan *loan);

// A request for a download. The requester fills it in, and it is completed exactly once.
struct loan_wait {
    struct fifo_link link; // for storage maintenance, while it holds the request
    paxos_slot applied;    // the checkpoint must include everything up to this slot,
    uint64_t tag;          // unless the newest has this tag (a resumed download); 0: none
    uint64_t deadline_ns;  // how long to wait for another download to end (clock_monotonic_ns)
    // Called with OK and one reference, or with DISK_FULL, OVERLOADED (another checkpoint is being
    // downloaded) or DRAINING. Thread: storage maintenance.
    void (*complete)(struct loan_wait *wait, enum error error, struct loan *loan);
};
