// SPDX-License-Identifier: Apache-2.0
// The disk space and the memory that the database takes, and how it gives them back.
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "storage/db/tables_internal.h"

enum {
    HOLE_PAGES = 8,                // fewer adjacent free pages are not worth a system call
    FRONT_GROWTH_BYTES = 64 << 20, // of used pages that one call moves into memory
    WRITER_PAUSE_NS = 1000000,     // between two moves
};

// LMDB describes each reader in a line of text: its process, its thread, and the transaction whose
// state it reads or "-".
static int note_reader(const char *line, void *context)
{
    uint64_t *oldest = context;
    uint64_t transaction;

    if (sscanf(line, "%*d %*x %" SCNu64, &transaction) == 1 && transaction < *oldest)
        *oldest = transaction;
    return 0;
}

static void punch_hole(const struct tables *tables, uint64_t offset, uint64_t length)
{
    int file;

    if (mdb_env_get_fd(tables->environment, &file) == 0)
        fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset, (off_t)length);
}

static size_t item_of(const MDB_val *list, size_t index)
{
    size_t item;

    memcpy(&item, (const uint8_t *)list->mv_data + index * sizeof item, sizeof item);
    return item;
}

// The list has its length in front, and then the numbers of pages, highest first.
static void release_pages(const struct tables *tables, const MDB_val *list)
{
    MDB_stat stat;
    size_t count = item_of(list, 0), run = 0;

    mdb_env_stat(tables->environment, &stat);
    for (size_t i = 1; i <= count; i++) {
        run++;
        if (i < count && item_of(list, i + 1) + 1 == item_of(list, i))
            continue;
        if (run >= HOLE_PAGES)
            punch_hole(tables, (uint64_t)item_of(list, i) * stat.ms_psize,
                       (uint64_t)run * stat.ms_psize);
        run = 0;
    }
}

struct free_pages {
    uint64_t ready; // reused before the file grows
    uint64_t held;  // still needed by a reader
};

// LMDB keeps lists of free pages in its table 0, each under the transaction that freed them. Like
// LMDB, `release` spares those of the last one, because a reader may be about to begin before it.
static int visit_free_pages(struct tables *tables, bool release, struct free_pages *pages)
{
    uint64_t oldest = UINT64_MAX;
    MDB_txn *txn;
    MDB_cursor *cursor;
    MDB_val key, value;

    *pages = (struct free_pages){0};
    mdb_reader_list(tables->environment, note_reader, &oldest);
    int code = mdb_txn_begin(tables->environment, NULL, MDB_RDONLY, &txn);
    if (code != 0)
        return code;
    code = mdb_cursor_open(txn, 0, &cursor);
    if (code == 0) {
        while ((code = mdb_cursor_get(cursor, &key, &value, MDB_NEXT)) == 0) {
            size_t transaction = item_of(&key, 0);
            *(transaction < oldest ? &pages->ready : &pages->held) += item_of(&value, 0);
            if (release && transaction < oldest && transaction < mdb_txn_id(txn))
                release_pages(tables, &value);
        }
        mdb_cursor_close(cursor);
    }
    mdb_txn_abort(txn);
    return code == MDB_NOTFOUND ? 0 : code;
}

bool tables_release_free_pages(struct tables *tables)
{
    struct free_pages pages;

    if (pthread_mutex_trylock(&tables->writing) != 0)
        return false;
    visit_free_pages(tables, true, &pages);
    pthread_mutex_unlock(&tables->writing);
    return true;
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

void tables_limit(struct tables *tables, uint64_t bytes)
{
    tables->limit = bytes;
}

// A free page counts for the file system only if it is not a hole.
enum error tables_room(struct tables *tables, uint64_t enough, struct state_room *room)
{
    const uint64_t used = tables_used_bytes(tables), limit = tables->limit;
    struct free_pages pages = {0};
    struct statfs disk;
    struct stat file;
    MDB_stat stat;
    int descriptor, code = mdb_env_get_fd(tables->environment, &descriptor);

    if (code != 0 || fstatfs(descriptor, &disk) != 0 || fstat(descriptor, &file) != 0)
        return tables_error(code != 0 ? code : errno);
    mdb_env_stat(tables->environment, &stat);
    const uint64_t available = disk.f_bavail * (uint64_t)disk.f_frsize;
    if (smaller(limit - smaller(used, limit), available) < enough)
        code = visit_free_pages(tables, false, &pages);
    const uint64_t needed = used - smaller(pages.ready * stat.ms_psize, used);
    const uint64_t allocated = smaller((uint64_t)file.st_blocks * 512, used);
    *room = (struct state_room){.used_bytes = used,
                                .front_bytes = smaller(used, tables->front.bytes),
                                .map_free_bytes = limit - smaller(needed, limit),
                                .reusable_bytes = allocated - smaller(needed, allocated),
                                .held_bytes = pages.held * stat.ms_psize,
                                .disk_bytes = disk.f_blocks * (uint64_t)disk.f_frsize,
                                .in_memory = disk.f_type == TMPFS_MAGIC};
    room->disk_free_bytes = available + room->reusable_bytes;
    room->free_bytes = smaller(room->map_free_bytes, room->disk_free_bytes);
    room->total_bytes = smaller(limit, room->disk_bytes);
    return code == 0 ? ERROR_OK : tables_error(code);
}

// The other causes are a truncated file, a page that cannot be read, and a file system that has
// become read-only.
bool tables_lacks_space_at(const struct tables *tables, const void *address)
{
    struct statvfs disk;
    uint8_t byte;
    int file;

    return tables->map != NULL && mdb_env_get_fd(tables->environment, &file) == 0 &&
           pread(file, &byte, 1, (off_t)((uintptr_t)address - (uintptr_t)tables->map)) == 1 &&
           fstatvfs(file, &disk) == 0 && (disk.f_flag & ST_RDONLY) == 0;
}

// The writer may be waiting for disk space that only the caller can free, so the wait has a limit.
static bool exclude_writer(struct tables *tables)
{
    struct timespec until;

    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec++;
    return pthread_mutex_timedlock(&tables->writing, &until) == 0;
}

void tables_fit_memory(struct tables *tables, uint64_t available)
{
    struct front *front = &tables->front;
    const uint64_t goal = front_goal(front, tables_used_bytes(tables), available);
    const uint64_t most = front->bytes + FRONT_GROWTH_BYTES;

    while (front->bytes != goal && front->bytes < most && exclude_writer(tables)) {
        bool moved = front_step(front, goal, tables_used_bytes(tables));
        pthread_mutex_unlock(&tables->writing);
        if (!moved)
            break;
        nanosleep(&(struct timespec){.tv_nsec = WRITER_PAUSE_NS}, NULL);
    }
    front_reserve(front, tables_used_bytes(tables));
}
