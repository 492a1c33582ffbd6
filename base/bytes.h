// SPDX-License-Identifier: Apache-2.0
// Reads and writes byte sequences: little-endian integers and length-prefixed strings.
//
// A reader has a sticky failure flag: after the first read past the end, every read returns zero.
// So a decoder reads all its fields and checks only once, with reader_done(). A buffer grows as it
// is written, so the caller must limit how much it writes.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct reader {
    const uint8_t *at;  // next byte
    const uint8_t *end; // one past the last byte
    bool failed;        // a read went past the end, or reader_fail() was called
};

void reader_init(struct reader *reader, const void *data, size_t length);
uint8_t reader_u8(struct reader *reader);
uint16_t reader_u16(struct reader *reader);
uint32_t reader_u32(struct reader *reader);
uint64_t reader_u64(struct reader *reader);
// Returns a pointer into the source, or NULL if the reader has failed. `length` may be 0.
const uint8_t *reader_bytes(struct reader *reader, size_t length);
// Reads a u32 length and that many bytes. Fails if the length exceeds `max`.
const uint8_t *reader_string(struct reader *reader, size_t max, size_t *length);
size_t reader_left(const struct reader *reader);
void reader_fail(struct reader *reader);
// Returns true if no read failed and every byte was consumed.
bool reader_done(const struct reader *reader);

struct buffer {
    uint8_t *data;   // owned
    size_t length;   // bytes written
    size_t capacity; // bytes allocated
};

// A zeroed struct buffer is an empty buffer.
void buffer_deinit(struct buffer *buffer);
// Empties the buffer but keeps its memory.
void buffer_clear(struct buffer *buffer);
bool buffer_equal(const struct buffer *a, const struct buffer *b);
// Reserves `extra` bytes after the contents and returns a pointer to them. `length` is unchanged.
uint8_t *buffer_reserve(struct buffer *buffer, size_t extra);
void buffer_append(struct buffer *buffer, const void *data, size_t length);
void buffer_text(struct buffer *buffer, const char *text);
void buffer_zero(struct buffer *buffer, size_t length);
void buffer_u8(struct buffer *buffer, uint8_t value);
void buffer_u16(struct buffer *buffer, uint16_t value);
void buffer_u32(struct buffer *buffer, uint32_t value);
void buffer_u64(struct buffer *buffer, uint64_t value);
// Writes a u32 length and the bytes.
void buffer_string(struct buffer *buffer, const void *data, size_t length);
// Appends formatted text. The terminating NUL is not counted in `length`.
void buffer_printf(struct buffer *buffer, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

// Read and write integers at a given address. Inline, because each compiles to one instruction.
static inline uint16_t bytes_get_u16(const uint8_t *at)
{
    return (uint16_t)(at[0] | (uint16_t)(at[1] << 8));
}

static inline uint32_t bytes_get_u32(const uint8_t *at)
{
    return (uint32_t)at[0] | (uint32_t)at[1] << 8 | (uint32_t)at[2] << 16 | (uint32_t)at[3] << 24;
}

static inline uint64_t bytes_get_u64(const uint8_t *at)
{
    return (uint64_t)bytes_get_u32(at) | (uint64_t)bytes_get_u32(at + 4) << 32;
}

static inline void bytes_put_u16(uint8_t *at, uint16_t value)
{
    at[0] = (uint8_t)value;
    at[1] = (uint8_t)(value >> 8);
}

static inline void bytes_put_u32(uint8_t *at, uint32_t value)
{
    bytes_put_u16(at, (uint16_t)value);
    bytes_put_u16(at + 2, (uint16_t)(value >> 16));
}

static inline void bytes_put_u64(uint8_t *at, uint64_t value)
{
    bytes_put_u32(at, (uint32_t)value);
    bytes_put_u32(at + 4, (uint32_t)(value >> 32));
}

// Big-endian, for keys whose byte order must be their numeric order.
static inline uint64_t bytes_get_u64_be(const uint8_t *at)
{
    return __builtin_bswap64(bytes_get_u64(at));
}

static inline void bytes_put_u64_be(uint8_t *at, uint64_t value)
{
    bytes_put_u64(at, __builtin_bswap64(value));
}
