// SPDX-License-Identifier: Apache-2.0
// A piece of the map is copied first, and then replaced by its copy in one system call. So a reader
// finds the same bytes at the same address throughout.
#include "storage/db/front.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/numbers.h"

enum {
    PIECE_BYTES = 4 << 20,    // a multiple of the usual huge page
    MARGIN_BYTES = 128 << 20, // left for the rest of the process, whatever the share is
    // The share of the memory. Between the two, the front stays as it is.
    LEAST_PART = 3,
    MOST_PART = 2,
};

static uint64_t whole_pieces(uint64_t bytes)
{
    return bytes - bytes % PIECE_BYTES;
}

bool front_suits_lmdb(int major, int minor, int patch)
{
    return (major == 0 && minor == 9 && patch >= 24 && patch <= 36) ||
           (major == 1 && minor == 0 && patch <= 2);
}

uint64_t front_goal(const struct front *front, uint64_t used, uint64_t available)
{
    const uint64_t bytes = front->bytes, memory = available + smaller(used, bytes);
    const uint64_t shared = available > 0 ? memory - smaller(memory, MARGIN_BYTES) : 0;
    const uint64_t least = shared / LEAST_PART, most = shared / MOST_PART;

    if (front->map == NULL)
        return 0;
    return whole_pieces(smaller(bytes < least ? least : smaller(bytes, most), front->map_bytes));
}

// `used` is the number of bytes at `from` whose content matters.
static bool move_to_memory(const struct front *front, uint64_t from, size_t length, size_t used)
{
    uint8_t *copy = mmap(NULL, length, PROT_READ | PROT_WRITE,
                         MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (copy == MAP_FAILED)
        return false;
    madvise(copy, length, MADV_HUGEPAGE);
    madvise(copy, length, MADV_DONTDUMP); // like a mapped file
    if (pread(front->file, copy, used, (off_t)from) != (ssize_t)used) {
        munmap(copy, length);
        return false;
    }
    void *moved = mremap(copy, length, length, MREMAP_MAYMOVE | MREMAP_FIXED, front->map + from);
    ASSERT(moved == front->map + from);
    return true;
}

// A larger write would make a larger unit in the page cache, and the kernel writes a whole unit
// back when one byte of it changes.
static bool move_to_file(const struct front *front, uint64_t from, size_t length, size_t used)
{
    const size_t page = (size_t)getpagesize();

    for (uint64_t at = from; at < from + used; at += page) {
        if (pwrite(front->file, front->map + at, page, (off_t)at) != (ssize_t)page)
            return false;
    }
    void *moved = mmap(front->map + from, length, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED,
                       front->file, (off_t)from);
    ASSERT(moved == front->map + from);
    madvise(moved, length, MADV_RANDOM); // as MDB_NORDAHEAD does
    return true;
}

bool front_step(struct front *front, uint64_t goal, uint64_t used)
{
    const uint64_t bytes = front->bytes, unused = whole_pieces(used + PIECE_BYTES - 1);
    uint64_t end;

    ASSERT(goal != bytes);
    if (goal > bytes) {
        end = bytes < unused ? bytes + PIECE_BYTES : goal;
        if (!move_to_memory(front, bytes, end - bytes, smaller(used, end) - smaller(used, bytes)))
            return false;
    } else {
        end = bytes <= unused ? bytes - PIECE_BYTES : goal > unused ? goal : unused;
        if (!move_to_file(front, end, bytes - end, smaller(used, bytes) - smaller(used, end)))
            return false;
    }
    front->bytes = end;
    front->reserved_bytes = smaller(front->reserved_bytes, end); // the file may get holes
    return true;
}

void front_reserve(struct front *front, uint64_t used)
{
    const uint64_t from = front->reserved_bytes, end = smaller(used, front->bytes);

    if (end > from && fallocate(front->file, 0, (off_t)from, (off_t)(end - from)) == 0)
        front->reserved_bytes = end;
}

static bool advise(const struct front *front, uint64_t from, uint64_t end, int advice)
{
    end = smaller(end, front->bytes);
    return from < end && madvise(front->map + from, end - from, advice) == 0;
}

void front_forbid_huge_pages(struct front *front, uint64_t from, uint64_t end)
{
    front->has_small_pages |=
        advise(front, whole_pieces(from), whole_pieces(end + PIECE_BYTES - 1), MADV_NOHUGEPAGE);
}

void front_split_huge_pages(const struct front *front, uint64_t from, uint64_t end)
{
    advise(front, from, end, MADV_FREE);
}

void front_allow_huge_pages(struct front *front)
{
    if (front->has_small_pages)
        advise(front, 0, UINT64_MAX, MADV_HUGEPAGE);
    front->has_small_pages = false;
}
