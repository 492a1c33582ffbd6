// SPDX-License-Identifier: Apache-2.0
// Frames in which nodes report to the leader which sessions they have heard from.
//
//   TOUCH    u8 kind, u64 round, u16 node, u64 number, u32 count, u64 each id
//   TOUCHED  the same, with the ids that the leader of that ballot has recorded
//
// Each frame ends with a u64 checksum over all its bytes.
#pragma once

#include "base/bytes.h"
#include "base/errors.h"
#include "paxos/types.h"

enum { TOUCH_IDS_MAX = 4096 };

struct touch_frame {
    uint8_t kind;         // FRAME_TOUCH, FRAME_TOUCHED
    struct ballot ballot; // of the leader that the frame is for, or from
    uint64_t number;      // chosen by the sender, repeated in the answer; 0: no answer wanted
    uint32_t count;       // 1..TOUCH_IDS_MAX
};

// Clears `into` and writes a frame to it.
void touch_frame_encode(struct buffer *into, const struct touch_frame *frame, const uint64_t *ids);
// Decodes a frame of exactly `length` bytes. `ids` must have room for TOUCH_IDS_MAX. Errors:
// CORRUPT.
enum error touch_frame_decode(const void *data, size_t length, struct touch_frame *frame,
                              uint64_t *ids);
