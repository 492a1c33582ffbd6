// SPDX-License-Identifier: Apache-2.0
// See the header. checkpoint_format.h describes the parts.
#include "storage/durable/backup_check.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/durable/checkpoint_format.h"

enum { MAGIC_BYTES = 8, VERSIONS_AHEAD_MAX = 100 };

enum part { HEADER, CHUNK_HEADER, CHUNK, TRAILER, END, UNKNOWN_FORMAT, DAMAGED };

struct backup_check {
    enum part part;      // the one that is arriving
    size_t size;         // of that part
    struct buffer bytes; // as much of it as has arrived
    struct checkpoint_sum sum;
};

struct backup_check *backup_check_new(void)
{
    struct backup_check *check = memory_zalloc(sizeof *check);

    check->size = CHECKPOINT_HEADER_BYTES;
    return check;
}

void backup_check_free(struct backup_check *check)
{
    buffer_deinit(&check->bytes);
    free(check);
}

static enum part expect_chunk(struct backup_check *check)
{
    buffer_clear(&check->bytes);
    check->size = CHECKPOINT_CHUNK_HEADER_BYTES;
    return CHUNK_HEADER;
}

static enum part take_header(struct backup_check *check)
{
    const uint8_t *at = check->bytes.data;
    uint32_t version = bytes_get_u32(at + MAGIC_BYTES);

    if (memcmp(at, CHECKPOINT_MAGIC, MAGIC_BYTES) != 0)
        return DAMAGED;
    if (version > CHECKPOINT_FORMAT && version < CHECKPOINT_FORMAT + VERSIONS_AHEAD_MAX)
        return UNKNOWN_FORMAT;
    if (!checkpoint_checksum_holds(at, check->size))
        return DAMAGED;
    checkpoint_sum_add(&check->sum, bytes_get_u64(at + check->size - 8));
    return expect_chunk(check);
}

// The bytes stay, because they are the beginning of the chunk or trailer.
static enum part take_chunk_header(struct backup_check *check)
{
    uint32_t length = bytes_get_u32(check->bytes.data);

    check->size = length == 0 ? CHECKPOINT_TRAILER_BYTES : check->size + length;
    return length == 0 ? TRAILER : length <= CHECKPOINT_CHUNK_BYTES_MAX ? CHUNK : DAMAGED;
}

static enum part take_chunk(struct backup_check *check)
{
    const uint8_t *at = check->bytes.data;

    return checkpoint_sum_chunk(&check->sum, bytes_get_u32(at + 4), bytes_get_u64(at + 8),
                                at + CHECKPOINT_CHUNK_HEADER_BYTES, bytes_get_u32(at))
               ? expect_chunk(check)
               : DAMAGED;
}

static enum part take_part(struct backup_check *check)
{
    if (check->part == TRAILER)
        return checkpoint_trailer_holds(check->bytes.data, &check->sum) ? END : DAMAGED;
    if (check->part == HEADER)
        return take_header(check);
    return check->part == CHUNK ? take_chunk(check) : take_chunk_header(check);
}

bool backup_check_take(struct backup_check *check, const void *data, size_t length)
{
    const uint8_t *at = data;

    while (length > 0 && check->part < END) {
        size_t missing = check->size - check->bytes.length;
        size_t piece = length < missing ? length : missing;
        buffer_append(&check->bytes, at, piece);
        at += piece;
        length -= piece;
        if (piece == missing)
            check->part = take_part(check);
    }
    if (length > 0 && check->part == END)
        check->part = DAMAGED;
    return check->part != DAMAGED;
}

bool backup_check_is_whole(const struct backup_check *check)
{
    return check->part == END || check->part == UNKNOWN_FORMAT;
}
