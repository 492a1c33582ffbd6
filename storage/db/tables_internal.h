// SPDX-License-Identifier: Apache-2.0
// Shared by the only files that use LMDB: tables.c, tables_pages.c and tables_room.c.
#pragma once

#include <lmdb.h>
#include <pthread.h>

#include "storage/db/front.h"
#include "storage/db/tables.h"

struct tables {
    int directory; // descriptor, locked
    MDB_env *environment;
    MDB_dbi handles[TABLE_COUNT];
    char *data_name;
    char *lock_name;
    uint64_t limit;
    unsigned in_place; // IN_PLACE or 0
    uint8_t *map;      // NULL: unknown
    bool in_tmpfs;
    struct front front;
    pthread_mutex_t writing; // held by a write transaction, and while pages are released or moved
};

// Translates a code of LMDB, and logs it unless it only says that a row is missing.
enum error tables_error(int code);
uint64_t tables_used_bytes(const struct tables *tables);

struct free_pages {
    uint64_t ready; // reused before the file grows
    uint64_t held;  // still needed by a reader
};
// Returns a code of LMDB.
int tables_count_free_pages(struct tables *tables, struct free_pages *pages);
