// SPDX-License-Identifier: Apache-2.0
// Reads checkpoints; checkpoint_format.h describes the format. No data is trusted until its
// checksum is verified, and lengths are checked against limits before that.
#include "storage/durable/checkpoint.h"

#include <string.h>

#include "storage/durable/checkpoint_format.h"

struct source {
    struct disk_file *file;
    const char *name;
    uint64_t size;
    uint64_t offset;
    struct buffer bytes; // the part that was read last
    struct checkpoint_sum sum;
    uint8_t cluster[16];
    struct state_position position;
    struct executed executed;
    struct failure *failure;
    bool received;                               // written by another incarnation
    bool (*pace)(void *context, uint64_t bytes); // may be NULL
    void *context;
};

static enum error corrupt(const struct source *source, const char *what)
{
    return failure_set(source->failure, ERROR_CORRUPT, "%s: %s at offset %llu is damaged",
                       source->name, what, (unsigned long long)source->offset);
}

// Reads the next bytes into source->bytes.
static enum error take(struct source *source, size_t length, const char *what)
{
    if (length > source->size - source->offset)
        return failure_set(source->failure, ERROR_CORRUPT,
                           "%s: the file ends within %s at offset %llu", source->name, what,
                           (unsigned long long)source->offset);
    buffer_clear(&source->bytes);
    buffer_reserve(&source->bytes, length);
    enum error error = source->file->disk->operations->read(source->file, source->offset,
                                                            source->bytes.data, length);
    if (error != ERROR_OK)
        return failure_set(source->failure, error, "%s: cannot read at offset %llu", source->name,
                           (unsigned long long)source->offset);
    source->bytes.length = length;
    return ERROR_OK;
}

// ---- Header and trailer ------------------------------------------------------------------------

// If `identity` is NULL, the checkpoint may be of any cluster and slot.
static enum error check_owner(struct source *source, const struct identity *identity,
                              paxos_slot slot)
{
    const uint8_t *at = source->bytes.data;

    if (identity == NULL)
        return ERROR_OK;
    if (memcmp(at + 12, identity->cluster, sizeof identity->cluster) != 0)
        return failure_set(source->failure, ERROR_FOREIGN, "%s: it belongs to another cluster",
                           source->name);
    source->received = memcmp(at + 30, identity->incarnation, sizeof identity->incarnation) != 0;
    return source->position.applied == slot
               ? ERROR_OK
               : corrupt(source, "the header's slot (it differs from the file name)");
}

static enum error read_header(struct source *source, const struct identity *identity,
                              paxos_slot slot)
{
    enum error error = take(source, CHECKPOINT_HEADER_BYTES, "the header");
    const uint8_t *at = source->bytes.data;
    struct reader reader;

    if (error != ERROR_OK)
        return error;
    if (memcmp(at, CHECKPOINT_MAGIC, 8) != 0)
        return failure_set(source->failure, ERROR_CORRUPT,
                           "%s: it is not a Curlew backup or checkpoint, or its header is damaged",
                           source->name);
    if (bytes_get_u32(at + 8) != CHECKPOINT_FORMAT)
        return failure_set(
            source->failure, ERROR_FOREIGN,
            "%s: has format version %u; this program reads version %d: use the version "
            "of curlewd that wrote it, and see docs/upgrades-and-backups.md",
            source->name, bytes_get_u32(at + 8), CHECKPOINT_FORMAT);
    if (!checkpoint_checksum_holds(at, CHECKPOINT_HEADER_BYTES))
        return corrupt(source, "the header");
    memcpy(source->cluster, at + 12, sizeof source->cluster);
    reader_init(&reader, at + 46, POSITION_BYTES);
    position_read(&reader, &source->position);
    if (!format_is_known(source->position.format))
        return failure_set(
            source->failure, ERROR_FOREIGN,
            "%s: has format version %u of the state; this program reads versions %d to %d: use the "
            "version of curlewd that wrote it, and see docs/upgrades-and-backups.md",
            source->name, source->position.format, FORMAT_FIRST, FORMAT_NEWEST);
    error = check_owner(source, identity, slot);
    if (error != ERROR_OK)
        return error;
    checkpoint_sum_add(&source->sum, bytes_get_u64(at + CHECKPOINT_HEADER_BYTES - 8));
    source->offset += CHECKPOINT_HEADER_BYTES;
    return ERROR_OK;
}

static enum error read_trailer(struct source *source)
{
    enum error error = take(source, CHECKPOINT_TRAILER_BYTES, "the trailer");
    const uint8_t *at = source->bytes.data;

    if (error != ERROR_OK)
        return error;
    if (!checkpoint_trailer_holds(at, &source->sum))
        return corrupt(source, "the trailer");
    source->offset += CHECKPOINT_TRAILER_BYTES;
    return source->offset == source->size ? ERROR_OK : corrupt(source, "what follows the trailer");
}

// ---- Chunks ------------------------------------------------------------------------------------

static enum error cannot_load(struct source *source, enum error error)
{
    return failure_set(
        source->failure, error, "%s: cannot load it%s", source->name,
        error == ERROR_DISK_FULL
            ? ": the database needs more space; raise --map-size, or free space in --live-dir"
            : "");
}

static enum error load_rows(struct source *source, struct state *state, uint32_t rows)
{
    struct reader reader;

    reader_init(&reader, source->bytes.data, source->bytes.length);
    for (uint32_t i = 0; i < rows && !reader.failed; i++) {
        uint8_t table = reader_u8(&reader);
        size_t key_length = reader_u16(&reader);
        size_t value_length = reader_u32(&reader);
        const uint8_t *key = reader_bytes(&reader, key_length);
        const uint8_t *value = reader_bytes(&reader, value_length);
        if (!reader.failed && state == NULL)
            executed_note(&source->executed, table, key, key_length, value, value_length);
        if (reader.failed || state == NULL)
            continue;
        enum error error = state_load_row(state, table, key, key_length, value, value_length);
        if (error == ERROR_CORRUPT)
            return corrupt(source, "a row of the chunk");
        if (error != ERROR_OK)
            return cannot_load(source, error);
    }
    return reader_done(&reader) ? ERROR_OK : corrupt(source, "the rows of the chunk");
}

// Returns MISSING when it reaches the trailer.
static enum error read_chunk(struct source *source, struct state *state)
{
    enum error error = take(source, CHECKPOINT_CHUNK_HEADER_BYTES, "a chunk's header");

    if (error != ERROR_OK)
        return error;
    uint32_t length = bytes_get_u32(source->bytes.data);
    uint32_t rows = bytes_get_u32(source->bytes.data + 4);
    uint64_t checksum = bytes_get_u64(source->bytes.data + 8);
    if (length == 0)
        return ERROR_MISSING;
    if (length > CHECKPOINT_CHUNK_BYTES_MAX)
        return corrupt(source, "the length of the chunk");
    source->offset += CHECKPOINT_CHUNK_HEADER_BYTES;
    error = take(source, length, "a chunk");
    if (error != ERROR_OK)
        return error;
    if (!checkpoint_sum_chunk(&source->sum, rows, checksum, source->bytes.data, length))
        return corrupt(source, "the chunk");
    error = load_rows(source, state, rows);
    source->offset += length;
    return error;
}

static enum error read_chunks(struct source *source, struct state *state)
{
    enum error error;

    do {
        error = read_chunk(source, state);
        if (error == ERROR_OK && source->pace != NULL &&
            !source->pace(source->context, source->offset))
            error = ERROR_DRAINING;
    } while (error == ERROR_OK);
    return error == ERROR_MISSING ? read_trailer(source) : error;
}

// ---- Whole files -------------------------------------------------------------------------------

static enum error load(struct source *source, struct state *state)
{
    enum error error = state_load_begin(state);

    if (error != ERROR_OK)
        return cannot_load(source, error);
    error = read_chunks(source, state);
    if (error != ERROR_OK)
        return error;
    error = state_load_end(state, &source->position);
    if (error != ERROR_OK && error != ERROR_CORRUPT)
        return cannot_load(source, error);
    if (error != ERROR_OK)
        return failure_set(source->failure, error,
                           "%s: its rows do not match the state described in its header",
                           source->name);
    return ERROR_OK;
}

static enum error read_file(struct source *source, const struct identity *identity, paxos_slot slot,
                            struct state *state)
{
    enum error error = source->file->disk->operations->size(source->file, &source->size);

    if (error != ERROR_OK)
        return failure_set(source->failure, error, "%s: cannot get its size", source->name);
    error = read_header(source, identity, slot);
    if (error != ERROR_OK)
        return error;
    if (state == NULL)
        return read_chunks(source, NULL);
    return state_is_at(state, &source->position) ? ERROR_OK : load(source, state);
}

// Reads a checkpoint file, and loads it unless `state` is NULL. The caller sets `name`, `failure`
// and optionally `pace` in `source`.
static enum error read_checkpoint(struct disk *disk, const struct identity *identity,
                                  const char *name, paxos_slot slot, struct state *state,
                                  struct source source, struct checkpoint_info *info)
{
    enum error error = disk->operations->open(disk, name, DISK_READ, &source.file);

    if (error != ERROR_OK)
        return failure_set(source.failure, error, "%s: cannot open it%s", source.name,
                           error == ERROR_MISSING ? ": there is no such file" : "");
    error = read_file(&source, identity, slot, state);
    disk->operations->close(source.file);
    buffer_deinit(&source.bytes);
    *info = (struct checkpoint_info){.position = source.position,
                                     .bytes = source.size,
                                     .received = source.received,
                                     .executed = source.executed};
    memcpy(info->cluster, source.cluster, sizeof info->cluster);
    return error;
}

enum error checkpoint_load(struct disk *disk, const struct identity *identity, paxos_slot slot,
                           struct state *state, struct checkpoint_info *info,
                           struct failure *failure)
{
    char name[CHECKPOINT_NAME_MAX];

    checkpoint_name(name, slot, false);
    return read_checkpoint(disk, identity, name, slot, state,
                           (struct source){.name = name, .failure = failure}, info);
}

enum error checkpoint_read_backup(struct disk *disk, const char *name, const char *called,
                                  struct state *state, struct checkpoint_info *info,
                                  struct failure *failure)
{
    return read_checkpoint(disk, NULL, name, 0, state,
                           (struct source){.name = called, .failure = failure}, info);
}

enum error checkpoint_verify_name(struct disk *disk, const struct identity *identity,
                                  const char *name, paxos_slot slot, struct checkpoint_info *info,
                                  struct failure *failure)
{
    return read_checkpoint(disk, identity, name, slot, NULL,
                           (struct source){.name = name, .failure = failure}, info);
}

enum error checkpoint_verify(struct disk *disk, const struct identity *identity, paxos_slot slot,
                             bool (*pace)(void *context, uint64_t bytes), void *context,
                             struct checkpoint_info *info, struct failure *failure)
{
    char name[CHECKPOINT_NAME_MAX];

    checkpoint_name(name, slot, false);
    return read_checkpoint(
        disk, identity, name, slot, NULL,
        (struct source){.name = name, .failure = failure, .pace = pace, .context = context}, info);
}
