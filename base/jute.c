// SPDX-License-Identifier: Apache-2.0
// Built on the reader and buffer of base/bytes.h, with the byte order swapped.
#include "base/jute.h"

int32_t jute_int(struct reader *reader)
{
    return (int32_t)__builtin_bswap32(reader_u32(reader));
}

int64_t jute_long(struct reader *reader)
{
    return (int64_t)__builtin_bswap64(reader_u64(reader));
}

bool jute_bool(struct reader *reader)
{
    return reader_u8(reader) != 0;
}

struct jute_bytes jute_bytes(struct reader *reader)
{
    int32_t length = jute_int(reader);
    struct jute_bytes bytes = {.null = length == -1};

    if (length < -1)
        reader_fail(reader);
    if (length > 0)
        bytes.data = reader_bytes(reader, (size_t)length);
    if (bytes.data != NULL)
        bytes.length = (size_t)length;
    return bytes;
}

size_t jute_count(struct reader *reader, size_t least)
{
    int32_t count = jute_int(reader);

    if (count < -1 || (count > 0 && (size_t)count > reader_left(reader) / least))
        reader_fail(reader);
    return reader->failed || count < 0 ? 0 : (size_t)count;
}

void jute_put_int(struct buffer *into, int32_t value)
{
    buffer_u32(into, __builtin_bswap32((uint32_t)value));
}

void jute_put_long(struct buffer *into, int64_t value)
{
    buffer_u64(into, __builtin_bswap64((uint64_t)value));
}

void jute_put_bool(struct buffer *into, bool value)
{
    buffer_u8(into, value);
}

void jute_put_bytes(struct buffer *into, const void *data, size_t length)
{
    jute_put_int(into, (int32_t)length);
    buffer_append(into, data, length);
}

void jute_put_null(struct buffer *into)
{
    jute_put_int(into, -1);
}

void jute_set_int(struct buffer *into, size_t at, int32_t value)
{
    bytes_put_u32(into->data + at, __builtin_bswap32((uint32_t)value));
}
