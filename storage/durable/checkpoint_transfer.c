// SPDX-License-Identifier: Apache-2.0
// The sender's and the receiver's file operations for a checkpoint transfer.
#include "storage/durable/checkpoint_transfer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/durable/checkpoint_format.h"

struct checkpoint_part {
    struct disk_file *file; // NULL: closed
    char name[CHECKPOINT_NAME_MAX];
    paxos_slot slot;
    uint64_t offset;
    uint64_t unsynced; // bytes
};

// ---- The sender --------------------------------------------------------------------------------

static enum error open_checkpoint(struct disk *disk, paxos_slot slot, struct disk_file **file,
                                  uint64_t *bytes)
{
    char name[CHECKPOINT_NAME_MAX];

    checkpoint_name(name, slot, false);
    enum error error = disk->operations->open(disk, name, DISK_READ, file);
    if (error != ERROR_OK)
        return error;
    error = disk->operations->size(*file, bytes);
    if (error != ERROR_OK)
        disk->operations->close(*file);
    return error;
}

// Computes the tag. A file that is too short for a header and a trailer counts as MISSING.
static enum error read_ends(struct disk_file *file, struct checkpoint_file *found)
{
    const struct disk_operations *operations = file->disk->operations;
    uint8_t ends[CHECKPOINT_HEADER_BYTES + CHECKPOINT_TRAILER_BYTES];

    if (found->bytes < sizeof ends)
        return ERROR_MISSING;
    enum error error = operations->read(file, 0, ends, CHECKPOINT_HEADER_BYTES);
    if (error == ERROR_OK)
        error = operations->read(file, found->bytes - CHECKPOINT_TRAILER_BYTES,
                                 ends + CHECKPOINT_HEADER_BYTES, CHECKPOINT_TRAILER_BYTES);
    found->tag = hash64(ends, sizeof ends, found->bytes);
    return error;
}

enum error checkpoint_find(struct disk *disk, paxos_slot slot, struct checkpoint_file *file)
{
    struct disk_file *opened;

    *file = (struct checkpoint_file){.slot = slot};
    enum error error = open_checkpoint(disk, slot, &opened, &file->bytes);
    if (error != ERROR_OK)
        return error;
    error = read_ends(opened, file);
    disk->operations->close(opened);
    return error;
}

enum error checkpoint_read(struct disk *disk, paxos_slot slot, uint64_t offset, void *into,
                           size_t *length)
{
    struct disk_file *file;
    uint64_t bytes;

    enum error error = open_checkpoint(disk, slot, &file, &bytes);
    if (error != ERROR_OK)
        return error;
    uint64_t left = offset < bytes ? bytes - offset : 0;
    if (*length > left)
        *length = (size_t)left;
    if (*length > 0)
        error = disk->operations->read(file, offset, into, *length);
    disk->operations->close(file);
    return error;
}

// ---- The receiver ------------------------------------------------------------------------------

static enum error open_or_resume(struct checkpoint_part *part, struct disk *disk, uint64_t bytes)
{
    enum error error = disk->operations->open(disk, part->name, DISK_WRITE, &part->file);

    if (error == ERROR_MISSING)
        return disk->operations->open(disk, part->name, DISK_CREATE, &part->file);
    if (error == ERROR_OK)
        error = disk->operations->size(part->file, &part->offset);
    if (error != ERROR_OK || part->offset <= bytes)
        return error;
    disk->operations->close(part->file);
    part->file = NULL;
    part->offset = 0;
    error = disk->operations->remove(disk, part->name);
    if (error == ERROR_OK)
        error = disk->operations->open(disk, part->name, DISK_CREATE, &part->file);
    return error;
}

enum error checkpoint_part_open(struct disk *disk, const struct checkpoint_file *file,
                                struct checkpoint_part **part, uint64_t *offset)
{
    struct checkpoint_part *opened = memory_zalloc(sizeof *opened);

    opened->slot = file->slot;
    snprintf(opened->name, sizeof opened->name,
             CHECKPOINT_DIRECTORY "/%016" PRIx64 "-%016" PRIx64 ".part", file->slot, file->tag);
    enum error error = disk->operations->make_directory(disk, CHECKPOINT_DIRECTORY);
    if (error == ERROR_OK)
        error =
            checkpoint_remove_parts(disk, opened->name + sizeof CHECKPOINT_DIRECTORY, UINT64_MAX);
    if (error == ERROR_OK)
        error = open_or_resume(opened, disk, file->bytes);
    if (error != ERROR_OK) {
        checkpoint_part_close(opened);
        return error;
    }
    *part = opened;
    *offset = opened->offset;
    return ERROR_OK;
}

void checkpoint_part_close(struct checkpoint_part *part)
{
    if (part == NULL)
        return;
    if (part->file != NULL)
        part->file->disk->operations->close(part->file);
    free(part);
}

enum error checkpoint_part_drop(struct checkpoint_part *part)
{
    struct disk *disk = part->file->disk;
    enum error error = disk->operations->remove(disk, part->name);

    checkpoint_part_close(part);
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error checkpoint_part_write(struct checkpoint_part *part, const void *data, size_t length)
{
    const struct disk_operations *operations = part->file->disk->operations;
    enum error error = operations->write(part->file, part->offset, data, length);

    if (error != ERROR_OK)
        return error;
    part->offset += length;
    part->unsynced += length;
    if (part->unsynced < DISK_BULK_BYTES)
        return ERROR_OK;
    part->unsynced = 0;
    return operations->sync(part->file);
}

static enum error rename_to_checkpoint(struct checkpoint_part *part, struct disk *disk,
                                       struct failure *failure)
{
    char name[CHECKPOINT_NAME_MAX];

    checkpoint_name(name, part->slot, false);
    enum error error = disk->operations->rename(disk, part->name, name);
    if (error == ERROR_OK)
        error = disk->operations->sync_directory(disk, CHECKPOINT_DIRECTORY);
    if (error == ERROR_OK)
        return ERROR_OK;
    return failure_set(failure, error, "%s: cannot rename it to its final name", part->name);
}

enum error checkpoint_part_finish(struct checkpoint_part *part, const struct identity *identity,
                                  struct checkpoint_info *info, struct failure *failure)
{
    struct disk *disk = part->file->disk;
    enum error error = disk->operations->sync(part->file);

    disk->operations->close(part->file);
    part->file = NULL;
    if (error == ERROR_OK)
        error = checkpoint_verify_name(disk, identity, part->name, part->slot, info, failure);
    else
        failure_set(failure, error, "%s: cannot sync it to disk", part->name);
    if (error == ERROR_OK)
        error = rename_to_checkpoint(part, disk, failure);
    else if (error == ERROR_CORRUPT || error == ERROR_FOREIGN)
        disk->operations->remove(disk, part->name);
    checkpoint_part_close(part);
    return error;
}
