// SPDX-License-Identifier: Apache-2.0
// Writes checkpoints: streams the rows of a view through a buffer of one chunk.
#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"
#include "storage/durable/checkpoint.h"
#include "storage/durable/checkpoint_format.h"
#include "storage/view/view.h"

struct checkpoint_draft {
    struct disk *disk;
    struct disk_file *file;
    struct state_position position;
    bool (*keep_going)(void *context, uint64_t bytes);
    void *context;
    uint64_t offset;
    struct buffer chunk; // chunk header and payload
    uint32_t chunk_rows;
    struct checkpoint_sum sum;
};

static bool should_continue(const struct checkpoint_draft *draft)
{
    return draft->keep_going == NULL || draft->keep_going(draft->context, draft->offset);
}

static enum error append(struct checkpoint_draft *draft, const struct buffer *bytes)
{
    enum error error = draft->file->disk->operations->write(draft->file, draft->offset, bytes->data,
                                                            bytes->length);

    draft->offset += bytes->length;
    return error;
}

static enum error write_header(struct checkpoint_draft *draft, const struct identity *identity,
                               const struct state_position *position)
{
    struct buffer *header = &draft->chunk;

    buffer_clear(header);
    buffer_append(header, CHECKPOINT_MAGIC, 8);
    buffer_u32(header, CHECKPOINT_FORMAT);
    buffer_append(header, identity->cluster, sizeof identity->cluster);
    buffer_u16(header, identity->node);
    buffer_append(header, identity->incarnation, sizeof identity->incarnation);
    position_write(header, position);
    uint64_t checksum = hash64(header->data, header->length, 0);
    buffer_u64(header, checksum);
    ASSERT(header->length == CHECKPOINT_HEADER_BYTES);
    checkpoint_sum_add(&draft->sum, checksum);
    return append(draft, header);
}

static void begin_chunk(struct checkpoint_draft *draft)
{
    buffer_clear(&draft->chunk);
    buffer_zero(&draft->chunk, CHECKPOINT_CHUNK_HEADER_BYTES);
    draft->chunk_rows = 0;
}

static enum error end_chunk(struct checkpoint_draft *draft)
{
    uint8_t *header = draft->chunk.data;
    const uint8_t *payload = header + CHECKPOINT_CHUNK_HEADER_BYTES;
    size_t length = draft->chunk.length - CHECKPOINT_CHUNK_HEADER_BYTES;

    ASSERT(length <= CHECKPOINT_CHUNK_BYTES_MAX);
    if (length == 0)
        return ERROR_OK;
    uint64_t checksum =
        checkpoint_chunk_checksum(draft->sum.chunks, draft->chunk_rows, payload, length);
    bytes_put_u32(header, (uint32_t)length);
    bytes_put_u32(header + 4, draft->chunk_rows);
    bytes_put_u64(header + 8, checksum);
    checkpoint_sum_add(&draft->sum, checksum);
    draft->sum.chunks++;
    draft->sum.rows += draft->chunk_rows;
    enum error error = append(draft, &draft->chunk);
    begin_chunk(draft);
    return error == ERROR_OK && !should_continue(draft) ? ERROR_DRAINING : error;
}

static enum error add_row(void *context, uint8_t table, const void *key, size_t key_length,
                          const void *value, size_t value_length)
{
    struct checkpoint_draft *draft = context;

    ASSERT(key_length <= UINT16_MAX); // the key length is stored as a u16
    buffer_u8(&draft->chunk, table);
    buffer_u16(&draft->chunk, (uint16_t)key_length);
    buffer_u32(&draft->chunk, (uint32_t)value_length);
    buffer_append(&draft->chunk, key, key_length);
    buffer_append(&draft->chunk, value, value_length);
    draft->chunk_rows++;
    return draft->chunk.length < CHECKPOINT_CHUNK_BYTES ? ERROR_OK : end_chunk(draft);
}

static enum error write_trailer(struct checkpoint_draft *draft)
{
    struct buffer *trailer = &draft->chunk;

    buffer_clear(trailer);
    buffer_u64(trailer, 0);
    buffer_u64(trailer, draft->sum.rows);
    buffer_u64(trailer, draft->sum.chunks);
    buffer_u64(trailer, draft->sum.digest.low);
    buffer_u64(trailer, draft->sum.digest.high);
    buffer_u64(trailer, hash64(trailer->data, trailer->length, 0));
    return append(draft, trailer);
}

static enum error copy_rows(struct checkpoint_draft *draft, const struct identity *identity,
                            struct view *view)
{
    enum error error = write_header(draft, identity, &draft->position);

    begin_chunk(draft);
    if (error == ERROR_OK)
        error = view_rows(view, add_row, draft);
    if (error == ERROR_OK)
        error = end_chunk(draft);
    return error == ERROR_OK ? write_trailer(draft) : error;
}

static enum error create_file(struct disk *disk, const char *name, struct disk_file **file)
{
    enum error error = disk->operations->make_directory(disk, CHECKPOINT_DIRECTORY);

    if (error != ERROR_OK)
        return error;
    error = disk->operations->remove(disk, name); // a crash may have left one
    if (error != ERROR_OK && error != ERROR_MISSING)
        return error;
    return disk->operations->open(disk, name, DISK_CREATE, file);
}

static void free_draft(struct checkpoint_draft *draft)
{
    if (draft->file != NULL)
        draft->disk->operations->close(draft->file);
    buffer_deinit(&draft->chunk);
    free(draft);
}

enum error checkpoint_draft(struct disk *disk, const struct identity *identity, struct view *view,
                            bool (*keep_going)(void *context, uint64_t bytes), void *context,
                            struct checkpoint_draft **draft)
{
    char temporary[CHECKPOINT_NAME_MAX];
    struct checkpoint_draft *made = memory_zalloc(sizeof *made);

    made->disk = disk;
    made->position = *view_position(view);
    made->keep_going = keep_going;
    made->context = context;
    checkpoint_name(temporary, made->position.applied, true);
    enum error error = create_file(disk, temporary, &made->file);
    if (error == ERROR_OK) {
        error = copy_rows(made, identity, view);
        if (error != ERROR_OK)
            disk->operations->remove(disk, temporary);
    }
    if (error == ERROR_OK)
        *draft = made;
    else
        free_draft(made);
    return error;
}

// Hands the file to the device in pieces, so that journal flushes can run in between. Then syncs.
static enum error flush(struct checkpoint_draft *draft)
{
    enum error error = ERROR_OK;

    for (uint64_t end = DISK_BULK_BYTES; error == ERROR_OK && end < draft->offset;
         end += DISK_BULK_BYTES) {
        error = draft->disk->operations->write_out(draft->file, end);
        if (error == ERROR_OK && !should_continue(draft))
            error = ERROR_DRAINING;
    }
    return error == ERROR_OK ? draft->disk->operations->sync(draft->file) : error;
}

enum error checkpoint_finish(struct checkpoint_draft *draft, struct checkpoint_info *info)
{
    struct disk *disk = draft->disk;
    char temporary[CHECKPOINT_NAME_MAX], name[CHECKPOINT_NAME_MAX];
    enum error error = flush(draft);

    *info = (struct checkpoint_info){.position = draft->position, .bytes = draft->offset};
    free_draft(draft);
    checkpoint_name(temporary, info->position.applied, true);
    checkpoint_name(name, info->position.applied, false);
    // The file must be complete and durable before the rename, because the journal is trimmed
    // according to the checkpoint names.
    if (error == ERROR_OK)
        error = disk->operations->rename(disk, temporary, name);
    if (error == ERROR_OK)
        return disk->operations->sync_directory(disk, CHECKPOINT_DIRECTORY);
    disk->operations->remove(disk, temporary);
    return error;
}

enum error checkpoint_write(struct disk *disk, const struct identity *identity, struct view *view,
                            bool (*keep_going)(void *context, uint64_t bytes), void *context,
                            struct checkpoint_info *info)
{
    struct checkpoint_draft *draft;
    enum error error = checkpoint_draft(disk, identity, view, keep_going, context, &draft);

    return error == ERROR_OK ? checkpoint_finish(draft, info) : error;
}
