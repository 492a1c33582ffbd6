// SPDX-License-Identifier: Apache-2.0
// The front of the database's map: its first pages, in memory that the kernel never writes back.
//
// No start reads the database's file. But the kernel writes every changed page of a mapped file to
// the disk, and the journal's flushes wait behind those pages. The kernel cannot evict the front,
// so the front takes only a share of the available memory, and moves to the file when that shrinks.
//
// This relies on three facts about LMDB with MDB_WRITEMAP, which front_suits_lmdb stands for:
//
// - After mdb_env_open, it reads and writes pages only through the map, never through the file.
// - It maps the file once, and keeps that map until mdb_env_close or mdb_env_set_mapsize.
// - It changes the map only in a write transaction, and expects nothing of unused pages.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct front {
    uint8_t *map; // NULL: all pages stay in the file
    uint64_t map_bytes;
    int file;
    atomic_uint_fast64_t bytes; // the front's length; only its used pages take memory
    uint64_t reserved_bytes;    // the file has been given disk space up to here
    bool has_small_pages;       // since front_forbid_huge_pages
};

// Returns whether the facts above were checked in the source (mdb.c) of this version.
bool front_suits_lmdb(int major, int minor, int patch);
// Returns the length that the front should have. `used`: the size of the database, or less if pages
// of it take no memory. `available`: the memory that the process could still take.
uint64_t front_goal(const struct front *front, uint64_t used, uint64_t available);
// Moves the front's end towards `goal`, across a few MiB of used pages at most. Readers may
// continue, but no write transaction may be open. Returns false, and changes nothing, if memory or
// disk space is lacking.
bool front_step(struct front *front, uint64_t goal, uint64_t used);
// Takes disk space for the used pages of the front, without writing them. So they can move to the
// file at any time, and a database needs the same disk space with any amount of memory.
void front_reserve(struct front *front, uint64_t used);

// The next two prepare a range of the map for MADV_DONTNEED, and ignore what is outside the front.
// Keeps the kernel from filling the gaps again, which it does to make huge pages.
void front_forbid_huge_pages(struct front *front, uint64_t from, uint64_t end);
// Splits the huge pages that are partly in the range, whose content may be lost. Otherwise the
// kernel would free those parts only when memory is short.
void front_split_huge_pages(const struct front *front, uint64_t from, uint64_t end);
void front_allow_huge_pages(struct front *front);
