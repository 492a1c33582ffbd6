// SPDX-License-Identifier: Apache-2.0
// The disk space and the memory that the database takes.
#include <errno.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "base/numbers.h"
#include "storage/db/tables_internal.h"

enum {
    FRONT_GROWTH_BYTES = 64 << 20, // of used pages that one call moves into memory
    WRITER_PAUSE_NS = 1000000,     // between two moves
};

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
        code = tables_count_free_pages(tables, &pages);
    const uint64_t needed = used - smaller(pages.ready * stat.ms_psize, used);
    const uint64_t allocated = smaller((uint64_t)file.st_blocks * 512, used);
    *room = (struct state_room){.used_bytes = used,
                                .allocated_bytes = allocated,
                                .front_bytes = smaller(used, tables->front.bytes),
                                .map_free_bytes = limit - smaller(needed, limit),
                                .reusable_bytes = allocated - smaller(needed, allocated),
                                .held_bytes = pages.held * stat.ms_psize,
                                .disk_bytes = disk.f_blocks * (uint64_t)disk.f_frsize,
                                .in_memory = tables->in_tmpfs};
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

    return mdb_env_get_fd(tables->environment, &file) == 0 &&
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

// Free pages that were given back count as available, so they must not count as the front's too.
void tables_fit_memory(struct tables *tables, const struct state_memory *memory)
{
    struct front *front = &tables->front;
    const uint64_t resident = smaller(tables_used_bytes(tables), memory->own_bytes);
    const uint64_t goal = front_goal(front, resident, memory->available_bytes);
    const uint64_t most = front->bytes + FRONT_GROWTH_BYTES;

    while (front->bytes != goal && front->bytes < most && exclude_writer(tables)) {
        bool moved = front_step(front, goal, tables_used_bytes(tables));
        pthread_mutex_unlock(&tables->writing);
        if (!moved)
            break;
        nanosleep(&(struct timespec){.tv_nsec = WRITER_PAUSE_NS}, NULL);
    }
    front_reserve(front, tables_used_bytes(tables));
    if (memory->is_busy)
        front_allow_huge_pages(front);
}
