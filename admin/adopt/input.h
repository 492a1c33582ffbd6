// SPDX-License-Identifier: Apache-2.0
// Reads a ZooKeeper file as a stream of bytes. A file whose name ends in .gz or .snappy is
// decompressed.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"

// The largest value or record. ZooKeeper allows 1 MiB unless jute.maxbuffer says more.
enum { INPUT_PIECE_MAX = 256 << 20 };

struct input;

// Errors: IO, with a message. Ownership: input_close.
enum error input_open(const char *path, struct input **input, struct failure *failure);
// Closes the file. Returns `error`, or IO with a message if any read has failed.
enum error input_close(struct input *input, enum error error, struct failure *failure);

// Returns the next `length` bytes, valid until the next peek or take. Fewer bytes mean that the
// file ends there, or that its compression is damaged. `length` may exceed INPUT_PIECE_MAX only by
// a few bytes.
struct reader input_peek(struct input *input, size_t length);
// Like input_peek, but consumes the bytes. If there are too few, the reader has failed.
struct reader input_take(struct input *input, size_t length);
// Consumes a 4-byte length, that many bytes, and `more` further bytes.
struct reader input_take_sized(struct input *input, size_t more);
// These return the number of bytes consumed, and their Adler-32.
uint64_t input_offset(const struct input *input);
uint32_t input_checksum(struct input *input);
// Continues reading at `offset`. Requires an uncompressed file.
void input_seek(struct input *input, uint64_t offset);

// Decompresses one Snappy block and appends the result. Returns false if the block is damaged.
bool snappy_unpack(struct reader block, struct buffer *into);
