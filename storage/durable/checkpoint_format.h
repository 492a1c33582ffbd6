// SPDX-License-Identifier: Apache-2.0
// The file format of checkpoints, shared by the writer and the reader. Private to storage/.
//
// All integers are little-endian.
//   header   "CURLEWCK", u32 format version, cluster (16), u16 node, incarnation (16), position
//            (position.c), u64 checksum of the preceding bytes
//   chunks   u32 payload length > 0, u32 rows, u64 checksum, payload
//   row      u8 table, u16 key length, u32 value length, key, value
//   trailer  u32 0, u32 0, u64 rows, u64 chunks, digest (16), u64 checksum of these fields
//
// A chunk's checksum covers its payload, its length, its row count and its number. The digest is
// computed from the checksums of the header and of every chunk in order, so the trailer covers the
// whole file. Rows are sorted by table and key. The meta table is left out, because the position in
// the header holds the same information.
#pragma once

#include "paxos/types.h"
#include "storage/durable/checkpoint.h"
#include "storage/state/position.h"

enum {
    CHECKPOINT_FORMAT = 3,
    CHECKPOINT_HEADER_BYTES = 8 + 4 + 16 + 2 + 16 + POSITION_BYTES + 8,
    CHECKPOINT_CHUNK_HEADER_BYTES = 16,
    CHECKPOINT_CHUNK_BYTES = 64 << 10,    // a chunk ends with the row that reaches this
    CHECKPOINT_CHUNK_BYTES_MAX = 8 << 20, // far larger than any row
    CHECKPOINT_ROW_HEADER_BYTES = 7,
    CHECKPOINT_TRAILER_BYTES = 4 + 4 + 8 + 8 + 16 + 8,
    CHECKPOINT_NAME_MAX = 64,
};

#define CHECKPOINT_DIRECTORY "checkpoint"
#define CHECKPOINT_MAGIC     "CURLEWCK"

// Running totals over a file that is being written or read.
struct checkpoint_sum {
    struct hash128 digest;
    uint64_t chunks;
    uint64_t rows;
};

// Writes "checkpoint/<slot>" to `name`, with ".new" appended if `temporary`.
void checkpoint_name(char name[CHECKPOINT_NAME_MAX], paxos_slot slot, bool temporary);
uint64_t checkpoint_chunk_checksum(uint64_t number, uint32_t rows, const void *payload,
                                   size_t length);
// Like checkpoint_verify, for a file that does not have its final name yet.
enum error checkpoint_verify_name(struct disk *disk, const struct identity *identity,
                                  const char *name, paxos_slot slot, struct checkpoint_info *info,
                                  struct failure *failure);
// Removes the partly received checkpoints (checkpoint_transfer.h) with slots up to `up_to`, except
// for `kept`. That is a file name without the directory, or NULL.
enum error checkpoint_remove_parts(struct disk *disk, const char *kept, paxos_slot up_to);
void checkpoint_sum_add(struct checkpoint_sum *sum, uint64_t checksum);
// Adds a chunk that was read to the totals. Returns false if its checksum is wrong.
bool checkpoint_sum_chunk(struct checkpoint_sum *sum, uint32_t rows, uint64_t checksum,
                          const void *payload, size_t length);
// Returns whether the last 8 bytes are the checksum of those before them.
bool checkpoint_checksum_holds(const uint8_t *bytes, size_t length);
bool checkpoint_trailer_holds(const uint8_t *at, const struct checkpoint_sum *sum);
