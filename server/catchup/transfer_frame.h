// SPDX-License-Identifier: Apache-2.0
// Encodes and validates the frames that carry a checkpoint between nodes. Private to
// server/catchup/transfer.c and its tests.
//
//   OFFER  u8 kind, u64 slot, u64 tag, u64 bytes, u64 ballot round, u16 ballot node, u64 gone
//   WANT   u8 kind, u64 slot, u64 tag, u64 offset, u32 length
//   RANGE  u8 kind, u64 slot, u64 tag, u64 offset, u32 length, that many bytes
// Each frame ends with a u64 checksum of all its other bytes.
#pragma once

#include "base/bytes.h"
#include "server/replication/forward.h"
#include "storage/durable/checkpoint_transfer.h"

enum { TRANSFER_RANGE_BYTES = 1 << 20 };

// The largest checkpoint size that a frame may state.
#define TRANSFER_CHECKPOINT_BYTES_MAX (UINT64_C(1) << 40)

struct transfer_frame {
    uint8_t kind;                // FRAME_OFFER, FRAME_WANT, FRAME_RANGE
    struct checkpoint_file file; // `file.bytes` only in OFFER
    struct ballot ballot;        // OFFER: the state was decided in this ballot or earlier
    paxos_slot gone;     // OFFER: slot of a requested checkpoint that no longer exists; 0: none
    uint64_t offset;     // WANT, RANGE
    uint32_t length;     // WANT, RANGE: 1..TRANSFER_RANGE_BYTES
    const uint8_t *data; // RANGE: borrowed
};

// Clears `into` and writes the frame to it.
void transfer_frame_encode(struct buffer *into, const struct transfer_frame *frame);
// Decodes exactly `length` bytes and checks every bound. frame->data points into `data`. Errors:
// CORRUPT.
enum error transfer_frame_decode(const void *data, size_t length, struct transfer_frame *frame);
