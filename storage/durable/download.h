// SPDX-License-Identifier: Apache-2.0
// A checkpoint file that is kept open for a download. It stays readable after the checkpoint is
// removed, and keeps using disk space until it is closed. Therefore it can be revoked at any time.
#pragma once

#include "base/fifo.h"
#include "storage/durable/checkpoint.h"
#include "storage/durable/checkpoint_transfer.h"

struct download;

// Opens the checkpoint that `info` describes. Errors: those of checkpoint_find. Ownership:
// download_unref.
enum error download_new(struct disk *disk, const struct checkpoint_info *info,
                        struct download **download);
struct download *download_ref(struct download *download);
// Thread: any. NULL is allowed.
void download_unref(struct download *download);
// Returns whether there are references besides the caller's.
bool download_is_shared(struct download *download);
// Revokes the download: closes the file, so that its space can be freed. Later reads get MISSING.
// Thread: any.
void download_revoke(struct download *download);
// Reads exactly `length` bytes. Errors: MISSING (revoked), CORRUPT (unreadable, or the file ends
// before that), IO. Thread: any.
enum error download_read(struct download *download, uint64_t offset, void *into, size_t length);
const struct checkpoint_file *download_file(const struct download *download);
uint64_t download_zxid(const struct download *download);

// A request for a download. The requester fills it in, and it is completed exactly once.
struct download_wait {
    struct fifo_link link; // for storage maintenance, while it holds the request
    paxos_slot applied;    // the checkpoint must include everything up to this slot,
    uint64_t tag;          // unless it has this tag (a resumed download); 0: none
    uint64_t deadline_ns;  // how long to wait for another download to end (clock_monotonic_ns)
    // Called with OK and one reference, or with OVERLOADED (another checkpoint is being
    // downloaded), DRAINING, DISK_FULL or another error of the disk. Thread: storage maintenance.
    void (*complete)(struct download_wait *wait, enum error error, struct download *download);
};
