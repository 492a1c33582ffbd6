// SPDX-License-Identifier: Apache-2.0
// An in-memory disk for tests and the simulator. It models a page cache above durable storage, in
// 512-byte sectors. A crash loses the subset of the unsynced changes that the caller chooses.
//
// Model: a sector is written completely or not at all. Of two unsynced writes to one sector, the
// later one or neither survives. Syncing a file makes its content and size durable, but not its
// name. Creations, renames (atomic) and removals become durable with sync_directory; until then
// each one survives or is lost independently. The disk is deterministic, and writing zeros
// allocates no pages.
//
// Thread: any, for the operations of disk.h. Most functions below take no lock.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "storage/durable/disk.h"

enum { DISK_FAKE_SECTOR = 512 };

struct disk *disk_fake_new(void);
// Frees the disk, which may be NULL. Files that are still open must not be used afterwards.
void disk_fake_free(struct disk *disk);
// Returns a copy with the same content, cache and unsynced changes, but without open files or
// faults.
struct disk *disk_fake_clone(struct disk *disk);

// ---- Crashes -----------------------------------------------------------------------------------

// Decides whether an unsynced change survives. Called once per change, in a fixed order. Name
// changes come first, in the order of the operations (`sector` is UINT64_MAX). The files follow,
// sorted by name: first a file's size (`sector` is UINT64_MAX), then its sectors in ascending
// order.
typedef bool (*disk_fake_choose)(void *context, const char *name, uint64_t sector);

// Simulates a power loss: only synced data and the changes that `choose` keeps remain. Files that
// were open must still be closed, and their reads, writes and syncs return ERROR_IO. Cancels
// disk_fake_fail.
void disk_fake_crash(struct disk *disk, disk_fake_choose choose, void *context);
// Like disk_fake_crash, with choices derived from `seed`.
void disk_fake_crash_random(struct disk *disk, uint64_t seed);

// ---- Faults ------------------------------------------------------------------------------------

// Returns the number of operations that changed or synced something since the disk was created.
uint64_t disk_fake_operations(const struct disk *disk);
// Makes the count-th next such operation fail with `error` (1: the next one; 0: cancel the fault).
// With `lasting`, all later ones fail too. A failed write may or may not reach the disk: it remains
// as an unsynced change.
void disk_fake_fail(struct disk *disk, uint64_t count, enum error error, bool lasting);
// Sets how many bytes files may grow by before writes return ERROR_DISK_FULL. A removed file frees
// its bytes once it is closed and its removal is durable.
void disk_fake_set_free(struct disk *disk, uint64_t bytes);

// ---- Inspecting and damaging files -------------------------------------------------------------

bool disk_fake_exists(struct disk *disk, const char *name);
// Appends the file's content to `into`. The file must exist.
void disk_fake_read(struct disk *disk, const char *name, struct buffer *into);
// Overwrites durable bytes directly, as corruption would. The range must lie within the file.
void disk_fake_poke(struct disk *disk, const char *name, uint64_t offset, const void *data,
                    size_t length);
// Makes the 4 KiB block that contains `offset` unreadable until one write covers all of it. The
// file must exist. It has at most one such block, so an earlier one becomes readable again.
void disk_fake_spoil(struct disk *disk, const char *name, uint64_t offset);
// Inverts one bit (0..7) of one byte.
void disk_fake_flip(struct disk *disk, const char *name, uint64_t offset, unsigned bit);
// Returns the bytes of memory that file contents use.
uint64_t disk_fake_memory(struct disk *disk);
