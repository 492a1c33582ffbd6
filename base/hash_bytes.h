// SPDX-License-Identifier: Apache-2.0
// Reads and writes hashes in byte sequences: a digest as a field, and a checksum after a frame.
#pragma once

#include "base/bytes.h"
#include "base/hash.h"

void buffer_hash128(struct buffer *buffer, struct hash128 hash);
struct hash128 reader_hash128(struct reader *reader);

// Appends the checksum of the buffer's contents.
void buffer_seal(struct buffer *buffer);
// Initializes `reader` for sealed bytes, excluding their checksum. If the checksum is wrong,
// returns false and marks the reader as failed.
bool reader_unseal(struct reader *reader, const void *data, size_t length);
