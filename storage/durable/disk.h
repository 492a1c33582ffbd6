// SPDX-License-Identifier: Apache-2.0
// The file system interface for everything that must be durable: identity, journal, checkpoints.
// The daemon uses the real file system (disk_posix.h). Tests and the simulator use one that loses,
// tears and damages unsynced data.
//
// Names are relative to the data directory ("journal/0000000000000001"). Every operation returns
// ERROR_DISK_FULL for ENOSPC or EDQUOT, ERROR_MISSING if a file does not exist, and otherwise
// ERROR_IO on failure. `open` and `read` return ERROR_CORRUPT if the device cannot give back what
// was written; callers treat that like wrong bytes in that one file. A failed write or sync is
// final and must not be retried (see docs/architecture.md).
//
// Thread: any thread may use a disk. Only one at a time may use a file, except for reads.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/errors.h"

struct disk;
struct disk_file;

// DISK_BLOCKS: the caller writes whole 4 KiB blocks from memory that is aligned to 4 KiB. They
// bypass the page cache if the file system allows it.
enum disk_open {
    DISK_READ,   // must exist
    DISK_WRITE,  // must exist; read and write
    DISK_BLOCKS, // must exist
    DISK_CREATE, // must not exist; read and write
};

// Large background writes go to the device in pieces of this size, so that a journal flush never
// queues behind more than one piece.
enum { DISK_BULK_BYTES = 1 << 20 };

struct disk_operations {
    enum error (*open)(struct disk *disk, const char *name, enum disk_open mode,
                       struct disk_file **file);
    void (*close)(struct disk_file *file);
    enum error (*size)(struct disk_file *file, uint64_t *bytes);
    // Reads exactly `length` bytes. Returns ERROR_CORRUPT if the file ends before that.
    enum error (*read)(struct disk_file *file, uint64_t offset, void *into, size_t length);
    enum error (*write)(struct disk_file *file, uint64_t offset, const void *data, size_t length);
    // Returns once everything written to the file so far is durable.
    enum error (*sync)(struct disk_file *file);
    // Hands the first `bytes` bytes of the file to the device and waits until it has them. They are
    // durable only after a sync, which then has little left to do. Much cheaper than a sync,
    // because the file system commits nothing.
    enum error (*write_out)(struct disk_file *file, uint64_t bytes);
    enum error (*rename)(struct disk *disk, const char *from, const char *to);
    enum error (*remove)(struct disk *disk, const char *name);
    // Creates the directory if it is absent, and makes its directory entry durable.
    enum error (*make_directory)(struct disk *disk, const char *directory);
    // Makes creations, renames and removals in the directory durable. "" is the data directory.
    enum error (*sync_directory)(struct disk *disk, const char *directory);
    // Calls `visit` for each name (without the directory), in no particular order.
    enum error (*list)(struct disk *disk, const char *directory,
                       void (*visit)(void *context, const char *name), void *context);
    // Gets the free space of the file system that holds `directory`. Each directory may be on its
    // own disk.
    enum error (*free_bytes)(struct disk *disk, const char *directory, uint64_t *bytes);
};

// Implementations embed these as their first member.
struct disk {
    const struct disk_operations *operations;
    bool counts_late; // free_bytes ignores what the kernel has not written back yet, as on btrfs
};
struct disk_file {
    struct disk *disk;
};

// Replaces a file atomically: writes `data` under a temporary name, syncs it, renames it to `name`
// and syncs the directory. After a crash the file has either the old or the new content. `name` is
// relative to the data directory, and `directory` is its parent.
enum error disk_replace(struct disk *disk, const char *directory, const char *name,
                        const void *data, size_t length);
