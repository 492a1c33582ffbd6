// SPDX-License-Identifier: Apache-2.0
// Jute, ZooKeeper's serialization format: integers are big-endian, and each string is preceded by
// its length, or by -1 for null. A failed read is sticky, as in base/bytes.h.
#pragma once

#include "base/bytes.h"

struct jute_bytes {
    const uint8_t *data; // points into the reader's source
    size_t length;
    bool null; // the length was -1, which differs from empty
};

int32_t jute_int(struct reader *reader);
int64_t jute_long(struct reader *reader);
bool jute_bool(struct reader *reader);
// Reads a buffer or a string. Fails if its length exceeds the remaining input.
struct jute_bytes jute_bytes(struct reader *reader);
// Reads the number of elements in a list, 0 for a null list. Fails if the remaining input is too
// short for that many elements of `least` bytes each.
size_t jute_count(struct reader *reader, size_t least);

void jute_put_int(struct buffer *into, int32_t value);
void jute_put_long(struct buffer *into, int64_t value);
void jute_put_bool(struct buffer *into, bool value);
void jute_put_bytes(struct buffer *into, const void *data, size_t length);
void jute_put_null(struct buffer *into);
// Overwrites an integer that was written at `at`.
void jute_set_int(struct buffer *into, size_t at, int32_t value);
