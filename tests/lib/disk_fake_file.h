// SPDX-License-Identifier: Apache-2.0
// One file of the fake disk. It consists of sparse pages, and each page also keeps the durable
// version of its unsynced sectors.
#pragma once

#include "tests/lib/disk_fake.h"

struct fake_inode;

// Returns an empty file. The caller owns its one reference.
struct fake_inode *fake_inode_new(void);
struct fake_inode *fake_inode_ref(struct fake_inode *inode);
// Drops a reference. Returns the bytes of disk space that this frees: the file's size for the last
// reference, otherwise 0.
uint64_t fake_inode_unref(struct fake_inode *inode);
struct fake_inode *fake_inode_clone(const struct fake_inode *inode);

uint64_t fake_inode_size(const struct fake_inode *inode);
// The range must lie within the file.
void fake_inode_read(const struct fake_inode *inode, uint64_t offset, void *into, size_t length);
// Grows the file as needed.
void fake_inode_write(struct fake_inode *inode, uint64_t offset, const void *data, size_t length);
// Makes the page that contains `offset` unreadable until one write covers all of it. A file has at
// most one such page.
void fake_inode_spoil(struct fake_inode *inode, uint64_t offset);
bool fake_inode_readable(const struct fake_inode *inode, uint64_t offset, size_t length);
// Writes both the cached and the durable version.
void fake_inode_poke(struct fake_inode *inode, uint64_t offset, const void *data, size_t length);
void fake_inode_sync(struct fake_inode *inode);
// Keeps only the unsynced changes that `choose` selects. Returns the bytes by which the file
// shrank.
uint64_t fake_inode_crash(struct fake_inode *inode, const char *name, disk_fake_choose choose,
                          void *context);
uint64_t fake_inode_memory(const struct fake_inode *inode);
