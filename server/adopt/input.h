// SPDX-License-Identifier: Apache-2.0
// A file of ZooKeeper as a stream of bytes. A name that ends with .gz or .snappy is unpacked.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"

// The largest value or record. ZooKeeper allows 1 MiB unless jute.maxbuffer says more.
enum { INPUT_PIECE_MAX = 256 << 20 };

struct input;

// Errors: IO with a sentence. Ownership: input_close.
enum error input_open(const char *path, struct input **input, struct failure *failure);
// Returns `error`, or IO with a sentence if the file could not be read at some time.
enum error input_close(struct input *input, enum error error, struct failure *failure);

// The next bytes, valid until the next peek or take. Fewer mean that the file ends there, or that
// its compression is damaged. Requires at most INPUT_PIECE_MAX plus a few.
struct reader input_peek(struct input *input, size_t length);
// The same, but moves on. The reader has failed if there are fewer.
struct reader input_take(struct input *input, size_t length);
// A length and that many bytes, followed by `more` bytes.
struct reader input_take_sized(struct input *input, size_t more);
// How many bytes were taken, and their Adler-32.
uint64_t input_offset(const struct input *input);
uint32_t input_checksum(struct input *input);
// Reads again from an offset. Requires a file without compression.
void input_seek(struct input *input, uint64_t offset);

// Appends what one block of Snappy holds. Returns false if it is damaged.
bool snappy_unpack(struct reader block, struct buffer *into);
