// SPDX-License-Identifier: Apache-2.0
// Encoding and decoding of results. Fields in brackets are optional.
//
// - result: u8 error, u8 flags, u64 zxid, u32 failed op, u32 op count, op results.
// - op result: u8 type, u8 error, u8 flags, u32 deleted, [path], [stat], [u64 user, mzxid, token,
//   expiry], [u64 number].
#include "storage/command/command.h"

#include "base/assert.h"
#include "storage/command/path.h"

enum { RESULT_REPLAYED = 1, RESULT_MULTI = 2, RESULT_FLAGS = RESULT_REPLAYED | RESULT_MULTI };
enum {
    OP_RESULT_FLAGS = RESULT_CREATED | RESULT_HAS_STAT | RESULT_HAS_PATH | RESULT_MORE |
                      RESULT_NO_EFFECT | RESULT_HAS_ACCESS | RESULT_HAS_NUMBER,
};

void stat_write(struct buffer *into, const struct stat_fields *stat)
{
    uint8_t *at = buffer_reserve(into, STAT_BYTES);

    bytes_put_u64(at, stat->czxid);
    bytes_put_u64(at + 8, stat->mzxid);
    bytes_put_u64(at + 16, stat->pzxid);
    bytes_put_u64(at + 24, stat->ctime);
    bytes_put_u64(at + 32, stat->mtime);
    bytes_put_u32(at + 40, (uint32_t)stat->version);
    bytes_put_u32(at + 44, (uint32_t)stat->cversion);
    bytes_put_u32(at + 48, (uint32_t)stat->aversion);
    bytes_put_u32(at + 52, stat->data_length);
    bytes_put_u32(at + 56, stat->num_children);
    bytes_put_u64(at + 60, stat->owner);
    into->length += STAT_BYTES;
}

void stat_read(struct reader *reader, struct stat_fields *stat)
{
    stat->czxid = reader_u64(reader);
    stat->mzxid = reader_u64(reader);
    stat->pzxid = reader_u64(reader);
    stat->ctime = reader_u64(reader);
    stat->mtime = reader_u64(reader);
    stat->version = (int32_t)reader_u32(reader);
    stat->cversion = (int32_t)reader_u32(reader);
    stat->aversion = (int32_t)reader_u32(reader);
    stat->data_length = reader_u32(reader);
    stat->num_children = reader_u32(reader);
    stat->owner = reader_u64(reader);
}

void result_encode_begin(struct buffer *into, const struct result *result)
{
    buffer_u8(into, result->error);
    buffer_u8(into, (uint8_t)((result->replayed ? RESULT_REPLAYED : 0) |
                              (result->multi ? RESULT_MULTI : 0)));
    buffer_u64(into, result->zxid);
    buffer_u32(into, result->failed_op);
    buffer_u32(into, result->op_count);
}

void result_encode_op(struct buffer *into, const struct op_result *op)
{
    buffer_u8(into, op->type);
    buffer_u8(into, op->error);
    buffer_u8(into, op->flags);
    buffer_u32(into, op->deleted);
    if ((op->flags & RESULT_HAS_PATH) != 0)
        buffer_string(into, op->path, op->path_length);
    if ((op->flags & RESULT_HAS_STAT) != 0)
        stat_write(into, &op->stat);
    if ((op->flags & RESULT_HAS_ACCESS) != 0) {
        buffer_u64(into, op->access.user);
        buffer_u64(into, op->access.mzxid);
        buffer_u64(into, op->access.token);
        buffer_u64(into, op->access.expires_ms);
    }
    if ((op->flags & RESULT_HAS_NUMBER) != 0)
        buffer_u64(into, (uint64_t)op->number);
}

static void read_op_result(struct reader *reader, struct op_result *op)
{
    *op = (struct op_result){0};
    op->type = reader_u8(reader);
    op->error = reader_u8(reader);
    op->flags = reader_u8(reader);
    op->deleted = reader_u32(reader);
    if ((op->flags & RESULT_HAS_PATH) != 0)
        op->path = (const char *)reader_string(reader, ZNODE_PATH_MAX, &op->path_length);
    if ((op->flags & RESULT_HAS_STAT) != 0)
        stat_read(reader, &op->stat);
    if ((op->flags & RESULT_HAS_ACCESS) != 0) {
        op->access.user = reader_u64(reader);
        op->access.mzxid = reader_u64(reader);
        op->access.token = reader_u64(reader);
        op->access.expires_ms = reader_u64(reader);
    }
    if ((op->flags & RESULT_HAS_NUMBER) != 0)
        op->number = (int64_t)reader_u64(reader);
    if (op_subject(op->type) == ON_NOTHING || op->error >= ERROR_COUNT ||
        (op->flags & ~OP_RESULT_FLAGS) != 0)
        reader_fail(reader);
}

enum error result_decode(const void *data, size_t length, struct result *result)
{
    struct reader reader;
    struct op_result op;

    reader_init(&reader, data, length);
    result->error = reader_u8(&reader);
    uint8_t flags = reader_u8(&reader);
    result->replayed = (flags & RESULT_REPLAYED) != 0;
    result->multi = (flags & RESULT_MULTI) != 0;
    result->zxid = reader_u64(&reader);
    result->failed_op = reader_u32(&reader);
    result->op_count = reader_u32(&reader);
    result->ops = reader;
    if (result->error >= ERROR_COUNT || (flags & ~RESULT_FLAGS) != 0 ||
        result->op_count > COMMAND_OPS_MAX)
        return ERROR_CORRUPT;
    for (uint32_t i = 0; i < result->op_count && !reader.failed; i++)
        read_op_result(&reader, &op);
    return reader_done(&reader) ? ERROR_OK : ERROR_CORRUPT;
}

void result_next_op(struct result *result, struct op_result *op)
{
    read_op_result(&result->ops, op);
    ASSERT(!result->ops.failed);
}

void result_mark_replayed(void *encoded, size_t length)
{
    uint8_t *bytes = encoded;

    ASSERT(length >= 2);
    bytes[1] |= RESULT_REPLAYED;
}
