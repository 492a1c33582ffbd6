// SPDX-License-Identifier: Apache-2.0
// Splits a byte stream into frames. Pure: bytes in, frames out.
//
// A frame is a 16-byte header and a body. The header is: body length u32, type u8, check u24,
// checksum u64. The check covers the five bytes before it, so that a damaged length is detected
// before it is used. The checksum covers the body, and is seeded with the eight bytes before it.
#pragma once

#include <stdint.h>

#include "base/bytes.h"

enum frame_type {
    FRAME_HELLO = 1, // a node's hello; see hello.h
    FRAME_DATA,      // a message between the nodes
    FRAME_REFUSAL,   // text: why the other node is refused
    FRAME_CHALLENGE, // the listener's nonce, which asks the dialler for a proof; see secret.h
    FRAME_PROOF,     // proves that the sender of the hello knows the secret
};

enum {
    FRAME_HEADER_BYTES = 16,
    FRAME_SMALL_MAX = 1024, // maximum body size, except for FRAME_DATA
};

struct frame {
    uint8_t type; // enum frame_type
    const uint8_t *body;
    size_t length; // of the body
};

// Zero it for a new connection. Data frames are then not yet allowed.
struct frame_reader {
    size_t data_max;       // maximum body size of a data frame; 0: not yet allowed
    struct buffer partial; // collects a frame that arrives in pieces
    bool handed_out;       // `partial` holds the frame that was returned last
    const char *problem;   // after FRAME_BAD: a message without a full stop
};

enum frame_result {
    FRAME_READY, // `*frame` is the next frame
    FRAME_MORE,  // all bytes are consumed, and the next frame is incomplete
    FRAME_BAD,   // invalid frame; nothing that follows can be trusted
};

// Reads the next frame from the `*length` bytes at `*data`, and advances both. The body points into
// the reader or the data, and is valid until the next call.
enum frame_result frame_next(struct frame_reader *reader, const uint8_t **data, size_t *length,
                             struct frame *frame);
void frame_reader_deinit(struct frame_reader *reader);

// Writes the header of a frame.
void frame_seal(uint8_t header[FRAME_HEADER_BYTES], uint8_t type, const void *body, size_t length);
