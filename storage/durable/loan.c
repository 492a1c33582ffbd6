// SPDX-License-Identifier: Apache-2.0
// Reads hold the lock, one piece at a time, so that a revoked file can be closed immediately.
#include "storage/durable/loan.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"
#include "storage/durable/checkpoint_format.h"

struct loan {
    atomic_uint references;
    struct checkpoint_file about;
    uint64_t zxid;
    pthread_mutex_t lock;   // guards `file`
    struct disk_file *file; // NULL: revoked
};

enum error loan_new(struct disk *disk, const struct checkpoint_info *info, struct loan **loan)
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
    struct loan *made = memory_zalloc(sizeof *made);
    atomic_init(&made->references, 1);
    made->about = about;
    made->zxid = info->position.zxid;
    made->file = file;
    ASSERT(pthread_mutex_init(&made->lock, NULL) == 0);
    *loan = made;
    return ERROR_OK;
}

struct loan *loan_ref(struct loan *loan)
{
    unsigned before = atomic_fetch_add(&loan->references, 1);
    ASSERT(before > 0);
    return loan;
}

bool loan_is_shared(struct loan *loan)
{
    return atomic_load(&loan->references) > 1;
}

void loan_recall(struct loan *loan)
{
    pthread_mutex_lock(&loan->lock);
    if (loan->file != NULL)
        loan->file->disk->operations->close(loan->file);
    loan->file = NULL;
    pthread_mutex_unlock(&loan->lock);
}

void loan_unref(struct loan *loan)
{
    if (loan == NULL || atomic_fetch_sub(&loan->references, 1) > 1)
        return;
    loan_recall(loan);
    pthread_mutex_destroy(&loan->lock);
    free(loan);
}

enum error loan_read(struct loan *loan, uint64_t offset, void *into, size_t length)
{
    enum error error = ERROR_MISSING;

    pthread_mutex_lock(&loan->lock);
    if (loan->file != NULL)
        error = loan->file->disk->operations->read(loan->file, offset, into, length);
    pthread_mutex_unlock(&loan->lock);
    return error;
}

const struct checkpoint_file *loan_file(const struct loan *loan)
{
    return &loan->about;
}

uint64_t loan_zxid(const struct loan *loan)
{
    return loan->zxid;
}
