// SPDX-License-Identifier: Apache-2.0
// Reads hold the lock, one piece at a time, so that a revoked file can be closed immediately.
#include "storage/durable/download.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"
#include "storage/durable/checkpoint_format.h"

struct download {
    atomic_uint references;
    struct checkpoint_file about;
    uint64_t zxid;
    pthread_mutex_t lock;   // guards `file`
    struct disk_file *file; // NULL: revoked
};

enum error download_new(struct disk *disk, const struct checkpoint_info *info,
                        struct download **download)
{
    char name[CHECKPOINT_NAME_MAX];
    struct checkpoint_file about;
    struct disk_file *file;
    enum error error = checkpoint_find(disk, info->position.applied, &about);

    if (error != ERROR_OK)
        return error;
    checkpoint_name(name, about.slot, false);
    error = disk->operations->open(disk, name, DISK_READ, &file);
    if (error != ERROR_OK)
        return error;
    struct download *made = memory_zalloc(sizeof *made);
    atomic_init(&made->references, 1);
    made->about = about;
    made->zxid = info->position.zxid;
    made->file = file;
    ASSERT(pthread_mutex_init(&made->lock, NULL) == 0);
    *download = made;
    return ERROR_OK;
}

struct download *download_ref(struct download *download)
{
    unsigned before = atomic_fetch_add(&download->references, 1);
    ASSERT(before > 0);
    return download;
}

bool download_is_shared(struct download *download)
{
    return atomic_load(&download->references) > 1;
}

void download_revoke(struct download *download)
{
    pthread_mutex_lock(&download->lock);
    if (download->file != NULL)
        download->file->disk->operations->close(download->file);
    download->file = NULL;
    pthread_mutex_unlock(&download->lock);
}

void download_unref(struct download *download)
{
    if (download == NULL || atomic_fetch_sub(&download->references, 1) > 1)
        return;
    download_revoke(download);
    pthread_mutex_destroy(&download->lock);
    free(download);
}

enum error download_read(struct download *download, uint64_t offset, void *into, size_t length)
{
    enum error error = ERROR_MISSING;

    pthread_mutex_lock(&download->lock);
    if (download->file != NULL)
        error = download->file->disk->operations->read(download->file, offset, into, length);
    pthread_mutex_unlock(&download->lock);
    return error;
}

const struct checkpoint_file *download_file(const struct download *download)
{
    return &download->about;
}

uint64_t download_zxid(const struct download *download)
{
    return download->zxid;
}
