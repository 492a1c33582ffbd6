// SPDX-License-Identifier: Apache-2.0
// The free pages of the database, and how their disk space and their memory are given back.
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/clock.h"
#include "storage/db/tables_internal.h"

enum {
    HOLE_PAGES = 8,       // fewer adjacent free pages are not worth a hole in the file
    WINDOW_PAGES = 16384, // one step of tables_release_memory looks at so many
    // A release is worth the loss of huge pages if a window wastes so many pages, and this part of
    // what it needs.
    WORTH_PAGES = 512,
    WORTH_PART = 4,
    RUN_PAGES = 1024,     // are released by one system call, at most
    RELEASE_NS = 1000000, // a step begins no further system call after this time
};

// ---- LMDB's lists ------------------------------------------------------------------------------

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

// A list has its length in front, and then the numbers of pages, highest first.
static size_t item_of(const MDB_val *list, size_t index)
{
    size_t item;

    memcpy(&item, (const uint8_t *)list->mv_data + index * sizeof item, sizeof item);
    return item;
}

// Receives a list of pages that no reader can reach. That holds only while the writer is excluded.
typedef void list_visitor(void *context, const MDB_val *list);

// LMDB keeps lists of free pages in its table 0, each under the transaction that freed them. Like
// LMDB, `visit` spares those of the last one, because a reader may be about to begin before it.
static int visit_lists(struct tables *tables, list_visitor *visit, void *context,
                       struct free_pages *pages)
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
            if (visit != NULL && transaction < oldest && transaction < mdb_txn_id(txn))
                visit(context, &value);
        }
        mdb_cursor_close(cursor);
    }
    mdb_txn_abort(txn);
    return code == MDB_NOTFOUND ? 0 : code;
}

int tables_count_free_pages(struct tables *tables, struct free_pages *pages)
{
    return visit_lists(tables, NULL, NULL, pages);
}

// ---- Disk space --------------------------------------------------------------------------------

static void punch_hole(const struct tables *tables, uint64_t offset, uint64_t length)
{
    int file;

    if (mdb_env_get_fd(tables->environment, &file) == 0)
        fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset, (off_t)length);
}

static void punch_holes(void *context, const MDB_val *list)
{
    const struct tables *tables = context;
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

bool tables_release_free_pages(struct tables *tables)
{
    struct free_pages pages;

    if (pthread_mutex_trylock(&tables->writing) != 0)
        return false;
    visit_lists(tables, punch_holes, tables, &pages);
    pthread_mutex_unlock(&tables->writing);
    return true;
}

// ---- Memory ------------------------------------------------------------------------------------

// A part of the map, in pages of the kernel. LMDB's pages have the same size, or are smaller.
struct window {
    uint64_t from; // offset in the map
    size_t page_bytes;
    size_t parts; // pages of LMDB in each page
    size_t count;
    uint8_t free_parts[WINDOW_PAGES];
    uint8_t resident[WINDOW_PAGES]; // from mincore
};

// Adjacent free pages are mostly in different lists, so the window collects all of them first.
static void note_free_parts(void *context, const MDB_val *list)
{
    struct window *window = context;
    const size_t first = (size_t)(window->from / window->page_bytes);

    for (size_t i = 1; i <= item_of(list, 0); i++) {
        size_t page = item_of(list, i) / window->parts;
        if (page >= first && page - first < window->count)
            window->free_parts[page - first]++;
    }
}

static bool is_wasted(const struct window *window, size_t page)
{
    return window->free_parts[page] == window->parts && (window->resident[page] & 1) != 0;
}

// Fills in the window, and returns whether its waste is worth a release.
static bool find_waste(struct tables *tables, struct window *window)
{
    struct free_pages pages;
    size_t wasted = 0, needed = 0;

    if (mincore(tables->map + window->from, window->count * window->page_bytes, window->resident) !=
            0 ||
        visit_lists(tables, note_free_parts, window, &pages) != 0)
        return false;
    for (size_t page = 0; page < window->count; page++) {
        wasted += is_wasted(window, page);
        needed += window->free_parts[page] < window->parts;
    }
    return wasted >= WORTH_PAGES && wasted >= needed / WORTH_PART;
}

// A file on a disk gets no holes, because the writer would wait for the disk. Its pages only leave
// the process, and the kernel evicts them like all other cached pages.
static void release_run(struct tables *tables, uint64_t from, uint64_t end)
{
    if (tables->in_tmpfs)
        punch_hole(tables, from, end - from);
    front_split_huge_pages(&tables->front, from, end);
    madvise(tables->map + from, end - from, MADV_DONTNEED);
}

// Returns the number of pages that it has passed, which is at least one.
static size_t release_waste(struct tables *tables, const struct window *window)
{
    const uint64_t until_ns = clock_monotonic_ns() + RELEASE_NS;
    size_t page = 0;

    do {
        while (page < window->count && !is_wasted(window, page))
            page++;
        const size_t first = page;
        while (page < window->count && is_wasted(window, page) && page - first < RUN_PAGES)
            page++;
        if (page > first)
            release_run(tables, window->from + first * window->page_bytes,
                        window->from + page * window->page_bytes);
    } while (page < window->count && clock_monotonic_ns() < until_ns);
    return page;
}

bool tables_release_memory(struct tables *tables, uint64_t *position)
{
    const uint64_t used = tables_used_bytes(tables);
    struct window window = {.from = *position, .page_bytes = (size_t)getpagesize()};
    MDB_stat stat;

    mdb_env_stat(tables->environment, &stat);
    window.parts = window.page_bytes / stat.ms_psize;
    if (window.parts == 0 || *position + window.page_bytes > used)
        return false;
    if (pthread_mutex_trylock(&tables->writing) != 0)
        return true;
    size_t passed = (size_t)((used - *position) / window.page_bytes);
    passed = window.count = passed < WINDOW_PAGES ? passed : WINDOW_PAGES;
    if (find_waste(tables, &window)) {
        front_forbid_huge_pages(&tables->front, window.from,
                                window.from + window.count * window.page_bytes);
        passed = release_waste(tables, &window);
    }
    pthread_mutex_unlock(&tables->writing);
    *position += passed * window.page_bytes;
    return true;
}
