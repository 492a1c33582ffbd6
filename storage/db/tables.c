// SPDX-License-Identifier: Apache-2.0
// The tables in LMDB: plain keys (no DUPSORT), one writer, and reader slots that belong
// to the transaction instead of the thread. Nothing is synced: see state.h.
//
// The writer changes pages directly in the map (MDB_WRITEMAP) instead of writing each with a system
// call, which halves the cost of execution. The two risks are handled elsewhere. If a stray pointer
// damages a page, the digest check fails when a checkpoint is written. If the file system is full,
// the writer gets a SIGBUS and waits (server/host/no_space.h).
//
// Readahead is off because writes grow the file: each new page would wait for up to 8 MiB of zeros
// after it.
#include "storage/db/tables.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/files/directory_lock.h"
#include "base/log.h"
#include "base/log.h"
#include "base/memory.h"
#include "storage/db/tables_internal.h"
#include "storage/db/undo.h"

#ifdef __SANITIZE_THREAD__ // TSan cannot see how LMDB orders its accesses to the map
#define IN_PLACE 0u
#else
#define IN_PLACE MDB_WRITEMAP
#endif

enum {
    READERS_MAX = 512,
    MAP_GRAIN = 64 << 10,
    PROBE_BYTES = 1 << 20,
};

static const char *const table_names[] = {
    "node",      "blob",    "acl",    "origin", "idempotency", "due",  "session",
    "ephemeral", "history", "member", "access", "past",        "meta",
};
// LMDB treats a table without a name as its own list of tables.
_Static_assert(sizeof table_names / sizeof *table_names == TABLE_COUNT, "each table has a name");

// ---- Environment -------------------------------------------------------------------------------

enum error tables_error(int code)
{
    if (code == MDB_NOTFOUND)
        return ERROR_MISSING;
    log_write(LOG_ERROR, "the live state cannot be used", "reason=\"%s\"", mdb_strerror(code));
    return code == MDB_MAP_FULL || code == ENOSPC || code == EDQUOT ? ERROR_DISK_FULL : ERROR_IO;
}

static char *file_name(const char *directory, const char *name)
{
    struct buffer text = {0};

    buffer_printf(&text, "%s/%s", directory, name);
    buffer_u8(&text, 0);
    return (char *)text.data;
}

static void remove_files(const struct tables *tables)
{
    unlink(tables->data_name);
    unlink(tables->lock_name);
}

// MDB_WRITEMAP makes the file as long as the map. A limit may forbid that, and a file system
// without sparse files would allocate all of it. The file must also work without a name, for
// tables_hide_file. Leaves no file.
static bool allows_sparse_file(const char *name, size_t length)
{
    struct stat probe;
    int file = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (file < 0)
        return false;
    unlink(name);
    bool allowed = ftruncate(file, PROBE_BYTES) == 0 && fstat(file, &probe) == 0 &&
                   probe.st_blocks * 512 < PROBE_BYTES && ftruncate(file, (off_t)length) == 0;
    close(file);
    return allowed;
}

static int open_environment(struct tables *tables, size_t map)
{
    unsigned flags = MDB_NOTLS | MDB_NOSYNC | MDB_NOSUBDIR | MDB_NORDAHEAD | tables->in_place;
    int code = mdb_env_create(&tables->environment);

    if (code == 0)
        code = mdb_env_set_maxdbs(tables->environment, TABLE_COUNT);
    if (code == 0)
        code = mdb_env_set_maxreaders(tables->environment, READERS_MAX);
    if (code == 0)
        code = mdb_env_set_mapsize(tables->environment, map);
    if (code == 0)
        code = mdb_env_open(tables->environment, tables->data_name, flags, 0600);
    return code;
}

// Compares in LMDB's default order, but faster: keys are short, so the call to memcmp would
// dominate.
static int compare_keys(const MDB_val *a, const MDB_val *b)
{
    const uint8_t *left = a->mv_data, *right = b->mv_data;
    size_t common = a->mv_size < b->mv_size ? a->mv_size : b->mv_size;
    size_t at = 0;

    for (; at + 8 <= common; at += 8) {
        uint64_t ours = bytes_get_u64_be(left + at), theirs = bytes_get_u64_be(right + at);
        if (ours != theirs)
            return ours < theirs ? -1 : 1;
    }
    for (; at < common; at++) {
        if (left[at] != right[at])
            return left[at] - right[at];
    }
    return (a->mv_size > b->mv_size) - (a->mv_size < b->mv_size);
}

// LMDB does not report the address of its map. But each page begins with its number, and the list
// of tables is never empty. Returns NULL on failure.
static uint8_t *find_map(struct tables *tables)
{
    MDB_cursor *cursor = NULL;
    uint8_t *map = NULL;
    MDB_val name, value;
    MDB_txn *txn;
    MDB_dbi list;
    MDB_stat stat;
    size_t number;

    mdb_env_stat(tables->environment, &stat);
    if (mdb_txn_begin(tables->environment, NULL, MDB_RDONLY, &txn) != 0)
        return NULL;
    if (mdb_dbi_open(txn, NULL, 0, &list) == 0 && mdb_cursor_open(txn, list, &cursor) == 0 &&
        mdb_cursor_get(cursor, &name, &value, MDB_FIRST) == 0) {
        uint8_t *page = (uint8_t *)value.mv_data - (uintptr_t)value.mv_data % stat.ms_psize;
        memcpy(&number, page, sizeof number);
        if (number < tables_used_bytes(tables) / stat.ms_psize)
            map = page - number * stat.ms_psize;
    }
    mdb_cursor_close(cursor);
    mdb_txn_abort(txn);
    return map;
}

// A file in a tmpfs is memory already.
static void prepare_front(struct tables *tables)
{
    struct front *front = &tables->front;
    int major, minor, patch;
    struct statfs disk;
    MDB_envinfo info;

    ASSERT(front->bytes == 0);
    mdb_version(&major, &minor, &patch);
    mdb_env_info(tables->environment, &info);
    bool is_known =
        mdb_env_get_fd(tables->environment, &front->file) == 0 && fstatfs(front->file, &disk) == 0;
    tables->in_tmpfs = is_known && disk.f_type == TMPFS_MAGIC;
    bool suits = is_known && !tables->in_tmpfs && tables->in_place != 0;
    if (suits && !front_suits_lmdb(major, minor, patch)) {
        suits = false;
        log_write(LOG_WARNING, "the database stays in its file: this LMDB is unknown",
                  "version=%d.%d.%d effect=\"heavy load is many times slower\"", major, minor,
                  patch);
    }
    front->map = suits ? tables->map : NULL;
    front->map_bytes = info.me_mapsize;
}

static int open_tables(struct tables *tables)
{
    MDB_txn *txn;
    int code = mdb_txn_begin(tables->environment, NULL, 0, &txn);

    if (code != 0)
        return code;
    for (unsigned i = 0; i < TABLE_COUNT && code == 0; i++) {
        code = mdb_dbi_open(txn, table_names[i], MDB_CREATE, &tables->handles[i]);
        if (code == 0)
            code = mdb_set_compare(txn, tables->handles[i], compare_keys);
    }
    if (code == 0)
        code = mdb_txn_commit(txn);
    else
        mdb_txn_abort(txn);
    if (code != 0)
        return code;
    tables->map = find_map(tables);
    if (tables->map == NULL)
        return MDB_VERSION_MISMATCH;
    prepare_front(tables);
    return 0;
}

// Two processes in one directory would corrupt each other's database. So a file system that cannot
// lock a directory is refused.
static enum error lock_directory(struct tables *tables, const char *directory,
                                 struct failure *failure)
{
    if (mkdir(directory, 0700) != 0 && errno != EEXIST)
        return failure_set(failure, ERROR_IO, "cannot create the live directory \"%s\": %s",
                           directory, strerror(errno));
    tables->directory = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (tables->directory < 0)
        return failure_set(failure, ERROR_IO, "cannot open the live directory \"%s\": %s",
                           directory, strerror(errno));
    enum error error = directory_lock_try(tables->directory);
    if (error == ERROR_LOCKED)
        return failure_set(failure, error,
                           "the live directory \"%s\" is in use, by another curlewd or as the data "
                           "directory; give each node its own --live-dir",
                           directory);
    if (error != ERROR_OK)
        return failure_set(failure, error, "cannot lock the live directory \"%s\": %s", directory,
                           strerror(errno));
    return ERROR_OK;
}

static enum error make_tables(struct tables *tables, const char *directory, uint64_t map_bytes,
                              struct failure *failure)
{
    size_t map = (size_t)((map_bytes + MAP_GRAIN - 1) / MAP_GRAIN * MAP_GRAIN);

    tables->data_name = file_name(directory, "curlew.mdb");
    tables->lock_name = file_name(directory, "curlew.mdb-lock");
    remove_files(tables);
    if (allows_sparse_file(tables->data_name, map))
        tables->in_place = IN_PLACE;
    int code = open_environment(tables, map);
    if (code == 0)
        code = open_tables(tables);
    if (code == 0)
        return ERROR_OK;
    return failure_set(failure, code == ENOSPC ? ERROR_DISK_FULL : ERROR_IO,
                       "cannot create the database in \"%s\" with %s: %s", directory,
                       mdb_version(NULL, NULL, NULL), mdb_strerror(code));
}

enum error tables_open(const char *directory, uint64_t map_bytes, struct tables **tables,
                       struct failure *failure)
{
    struct tables *opened = memory_zalloc(sizeof *opened);

    opened->directory = -1;
    opened->limit = map_bytes;
    pthread_mutex_init(&opened->writing, NULL);
    enum error error = lock_directory(opened, directory, failure);
    if (error == ERROR_OK)
        error = make_tables(opened, directory, map_bytes, failure);
    if (error != ERROR_OK) {
        tables_close(opened);
        return error;
    }
    *tables = opened;
    return ERROR_OK;
}

void tables_close(struct tables *tables)
{
    if (tables == NULL)
        return;
    if (tables->environment != NULL)
        mdb_env_close(tables->environment);
    if (tables->data_name != NULL)
        remove_files(tables);
    if (tables->directory >= 0)
        close(tables->directory);
    pthread_mutex_destroy(&tables->writing);
    free(tables->data_name);
    free(tables->lock_name);
    free(tables);
}

uint64_t tables_used_bytes(const struct tables *tables)
{
    MDB_envinfo map;
    MDB_stat stat;

    mdb_env_info(tables->environment, &map);
    mdb_env_stat(tables->environment, &stat);
    return ((uint64_t)map.me_last_pgno + 1) * stat.ms_psize;
}

// The file has the saved name only while it is complete and flushed. It is truncated to the pages
// in use, because tools that copy a directory would write out the whole map.
enum error tables_save(struct tables *tables, const char *name)
{
    ASSERT(tables->front.bytes == 0);
    int code = mdb_env_sync(tables->environment, 1);

    if (code == 0 && (truncate(tables->data_name, (off_t)tables_used_bytes(tables)) != 0 ||
                      renameat(AT_FDCWD, tables->data_name, tables->directory, name) != 0))
        code = errno;
    return code == 0 ? ERROR_OK : tables_error(code);
}

// Without MDB_WRITEMAP, the file is only as long as its content.
void tables_hide_file(struct tables *tables)
{
    if (tables->in_place != 0)
        unlink(tables->data_name);
}

static int reopen_environment(struct tables *tables, size_t map)
{
    mdb_env_close(tables->environment);
    tables->environment = NULL;
    return open_environment(tables, map);
}

// A saved file may have left the page cache, and the map would read it one page at a time. The
// kernel shortens a request that is larger than the disk's own.
static void read_ahead(const struct tables *tables, off_t bytes)
{
    const off_t step = 128 << 10;
    int file;

    if (mdb_env_get_fd(tables->environment, &file) != 0)
        return;
    for (off_t at = 0; at < bytes; at += step)
        posix_fadvise(file, at, step, POSIX_FADV_WILLNEED);
}

enum error tables_resume(struct tables *tables, const char *name)
{
    struct stat saved;
    MDB_envinfo map;

    if (renameat(tables->directory, name, AT_FDCWD, tables->data_name) != 0)
        return errno == ENOENT ? ERROR_MISSING : tables_error(errno);
    if (fsync(tables->directory) != 0 || stat(tables->data_name, &saved) != 0)
        return tables_error(errno);
    mdb_env_info(tables->environment, &map);
    int code = reopen_environment(tables, map.me_mapsize);
    if (code != 0 || tables_used_bytes(tables) > (uint64_t)saved.st_size) {
        remove_files(tables);
        code = reopen_environment(tables, map.me_mapsize);
    } else {
        read_ahead(tables, saved.st_size);
    }
    if (code == 0)
        code = open_tables(tables);
    return code == 0 ? ERROR_OK : tables_error(code);
}

enum error table_count(struct transaction *transaction, enum table table, uint64_t *count)
{
    MDB_stat stat;
    int code = mdb_stat(transaction->handle, transaction->tables->handles[table], &stat);

    *count = code == 0 ? stat.ms_entries : 0;
    return code == 0 ? ERROR_OK : tables_error(code);
}

enum error table_bytes(struct transaction *transaction, enum table table, uint64_t *bytes)
{
    MDB_stat stat = {0};
    int code = mdb_stat(transaction->handle, transaction->tables->handles[table], &stat);

    *bytes = (uint64_t)(stat.ms_leaf_pages + stat.ms_overflow_pages) * stat.ms_psize;
    return code == 0 ? ERROR_OK : tables_error(code);
}

// ---- Read transactions -------------------------------------------------------------------------

enum error transaction_read(struct tables *tables, struct transaction *transaction)
{
    *transaction = (struct transaction){.tables = tables};
    int code = mdb_txn_begin(tables->environment, NULL, MDB_RDONLY, &transaction->handle);
    return code == 0 ? ERROR_OK : tables_error(code);
}

void transaction_reset(struct transaction *transaction)
{
    mdb_txn_reset(transaction->handle);
    for (unsigned i = 0; i < TABLE_COUNT; i++)
        transaction->stale[i] = true;
}

enum error transaction_renew(struct transaction *transaction)
{
    int code = mdb_txn_renew(transaction->handle);
    return code == 0 ? ERROR_OK : tables_error(code);
}

void transaction_end_read(struct transaction *transaction)
{
    for (unsigned i = 0; i < TABLE_COUNT; i++) {
        if (transaction->cursors[i] != NULL)
            mdb_cursor_close(transaction->cursors[i]);
        transaction->cursors[i] = NULL;
    }
    mdb_txn_abort(transaction->handle);
    transaction->handle = NULL;
}

// ---- Write transactions ------------------------------------------------------------------------

enum error transaction_begin(struct tables *tables, struct transaction *transaction)
{
    ASSERT(transaction->handle == NULL);
    transaction->tables = tables;
    transaction->writing = true;
    transaction->undoing = false;
    pthread_mutex_lock(&tables->writing);
    int code = mdb_txn_begin(tables->environment, NULL, 0, &transaction->handle);
    if (code != 0)
        pthread_mutex_unlock(&tables->writing);
    return code == 0 ? ERROR_OK : tables_error(code);
}

// LMDB closes the cursors of a write transaction when it ends.
static void end_writing(struct transaction *transaction)
{
    pthread_mutex_unlock(&transaction->tables->writing);
    transaction->handle = NULL;
    memset(transaction->cursors, 0, sizeof transaction->cursors);
}

enum error transaction_commit(struct transaction *transaction)
{
    ASSERT(!transaction->undoing);
    int code = mdb_txn_commit(transaction->handle);

    end_writing(transaction);
    return code == 0 ? ERROR_OK : tables_error(code);
}

void transaction_abort(struct transaction *transaction)
{
    if (transaction->handle == NULL) // a commit has failed
        return;
    mdb_txn_abort(transaction->handle);
    end_writing(transaction);
}

// ---- Access ------------------------------------------------------------------------------------

static MDB_val to_value(struct bytes bytes)
{
    return (MDB_val){.mv_size = bytes.length, .mv_data = (void *)(uintptr_t)bytes.data};
}

static struct bytes to_bytes(MDB_val value)
{
    return (struct bytes){.data = value.mv_data, .length = value.mv_size};
}

static int cursor_of(struct transaction *transaction, enum table table, MDB_cursor **cursor)
{
    int code = 0;

    if (transaction->cursors[table] == NULL)
        code = mdb_cursor_open(transaction->handle, transaction->tables->handles[table],
                               &transaction->cursors[table]);
    else if (transaction->stale[table])
        code = mdb_cursor_renew(transaction->handle, transaction->cursors[table]);
    transaction->stale[table] = false;
    *cursor = transaction->cursors[table];
    return code;
}

enum error table_get(struct transaction *transaction, enum table table, struct bytes key,
                     struct bytes *value)
{
    MDB_val k = to_value(key), v;
    MDB_cursor *cursor;
    int code;

    if (key.length == 0 || key.length > TABLE_KEY_MAX)
        return ERROR_MISSING;
    if (transaction->writing) {
        code = cursor_of(transaction, table, &cursor);
        if (code == 0)
            code = mdb_cursor_get(cursor, &k, &v, MDB_SET);
    } else {
        code = mdb_get(transaction->handle, transaction->tables->handles[table], &k, &v);
    }
    if (code != 0)
        return tables_error(code);
    *value = to_bytes(v);
    return ERROR_OK;
}

static enum error move(struct transaction *transaction, enum table table, MDB_cursor_op operation,
                       struct bytes key, struct row *row)
{
    MDB_val k = to_value(key), v;
    MDB_cursor *cursor;
    int code = cursor_of(transaction, table, &cursor);

    if (code == 0)
        code = mdb_cursor_get(cursor, &k, &v, operation);
    if (code != 0)
        return tables_error(code);
    *row = (struct row){.key = to_bytes(k), .value = to_bytes(v)};
    return ERROR_OK;
}

enum error table_seek(struct transaction *transaction, enum table table, struct bytes key,
                      struct row *row)
{
    ASSERT(key.length >= 1 && key.length <= TABLE_KEY_MAX);
    return move(transaction, table, MDB_SET_RANGE, key, row);
}

enum error table_first(struct transaction *transaction, enum table table, struct row *row)
{
    return move(transaction, table, MDB_FIRST, (struct bytes){0}, row);
}

enum error table_next(struct transaction *transaction, enum table table, struct row *row)
{
    return move(transaction, table, MDB_NEXT, (struct bytes){0}, row);
}

enum error table_previous(struct transaction *transaction, enum table table, struct row *row)
{
    return move(transaction, table, MDB_PREV, (struct bytes){0}, row);
}

enum error table_before(struct transaction *transaction, enum table table, struct bytes key,
                        struct row *row)
{
    enum error error = table_seek(transaction, table, key, row);

    if (error == ERROR_MISSING)
        return move(transaction, table, MDB_LAST, (struct bytes){0}, row);
    return error != ERROR_OK ? error : table_previous(transaction, table, row);
}

void table_read_ahead(struct transaction *transaction, enum table table, struct bytes key)
{
    struct bytes value;

    if (table_get(transaction, table, key, &value) != ERROR_OK)
        return;
    uintptr_t start = (uintptr_t)value.data - (uintptr_t)value.data % (uintptr_t)getpagesize();
    madvise((void *)start, TABLE_AHEAD_ROWS * 2048, MADV_WILLNEED);
}

// ---- Changes -----------------------------------------------------------------------------------

// One search serves both cases: LMDB adds a new row, or else returns the old one and leaves the
// cursor there.
static int put(struct transaction *transaction, enum table table, struct bytes key,
               struct bytes value)
{
    MDB_val k = to_value(key), v = to_value(value), old = v;
    MDB_cursor *cursor;
    int code = cursor_of(transaction, table, &cursor);

    if (code == 0)
        code = mdb_cursor_put(cursor, &k, &old, MDB_NOOVERWRITE);
    if (code != 0 && code != MDB_KEYEXIST)
        return code;
    bool exists = code == MDB_KEYEXIST;
    struct bytes before = to_bytes(old);
    undo_row_changes(transaction, table, key, exists ? &before : NULL);
    if (exists)
        code = mdb_cursor_put(cursor, &k, &v, MDB_CURRENT);
    undo_row_added(transaction, table, key, value);
    return code;
}

enum error table_put(struct transaction *transaction, enum table table, struct bytes key,
                     struct bytes value)
{
    int code = put(transaction, table, key, value);

    return code == 0 ? ERROR_OK : tables_error(code);
}

enum error table_remove(struct transaction *transaction, enum table table, struct bytes key)
{
    MDB_val k = to_value(key), old;
    MDB_cursor *cursor;
    int code = cursor_of(transaction, table, &cursor);

    if (code == 0)
        code = mdb_cursor_get(cursor, &k, &old, MDB_SET);
    if (code != 0)
        return tables_error(code);
    struct bytes before = to_bytes(old);
    undo_row_changes(transaction, table, key, &before);
    code = mdb_cursor_del(cursor, 0);
    return code == 0 ? ERROR_OK : tables_error(code);
}

enum error table_append(struct transaction *transaction, enum table table, struct bytes key,
                        struct bytes value)
{
    MDB_val k = to_value(key), v = to_value(value);
    MDB_cursor *cursor;

    if (key.length == 0 || key.length > TABLE_KEY_MAX)
        return ERROR_CORRUPT;
    int code = cursor_of(transaction, table, &cursor);
    if (code == 0)
        code = mdb_cursor_put(cursor, &k, &v, MDB_APPEND);
    if (code == MDB_KEYEXIST)
        return ERROR_CORRUPT;
    if (code != 0)
        return tables_error(code);
    undo_row_changes(transaction, table, key, NULL);
    undo_row_added(transaction, table, key, value);
    return ERROR_OK;
}

enum error tables_clear(struct transaction *transaction)
{
    for (unsigned i = 0; i < TABLE_COUNT; i++) {
        int code = mdb_drop(transaction->handle, transaction->tables->handles[i], 0);
        if (code != 0)
            return tables_error(code);
    }
    transaction->digest = (struct hash128){0};
    transaction->bytes = 0;
    return ERROR_OK;
}
