// SPDX-License-Identifier: Apache-2.0
// The tables of the state: sorted rows of bytes in one LMDB environment, read and written in
// transactions. Only tables.c uses LMDB. Private to storage/.
//
// table_put and table_remove keep the set digest and the total size up to date, and record how to
// undo a command's changes.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/failure.h"
#include "base/hash.h"
#include "storage/db/room.h"

// The order is part of the checkpoint's format.
enum table {
    TABLE_NODE,        // parent id (8 bytes, big-endian) and name -> record (tree.h, names.h)
    TABLE_BLOB,        // blob id (8, big-endian), chunk number (4, big-endian) -> bytes
    TABLE_ACL,         // id (4, big-endian) -> count, list; hash of a list -> id (acl_rows.h)
    TABLE_ORIGIN,      // node (2, big-endian) -> boot, next sequence
    TABLE_IDEMPOTENCY, // hash of the key (16) -> outcome
    TABLE_DUE,         // kind, deadline (8, big-endian), ... (due.h)
    TABLE_SESSION,     // id (8, big-endian) -> record (sessions.h)
    TABLE_EPHEMERAL,   // session, node id (8 each, big-endian) -> ancestors, path (sessions.h)
    TABLE_HISTORY,     // zxid (8, big-endian), part (4, big-endian) -> bytes (changes.h)
    TABLE_MEMBER,      // members, their numbers, invitations (member_rows.h)
    TABLE_ACCESS,      // access_rows.h, quota_rows.h, former_lists.h, unfinished_rows.h
    TABLE_PAST,        // kept histories, and what each change replaced (past.h)
    TABLE_META,        // "position" -> position; former_lists.h; not in the digest
    TABLE_COUNT
};

// Borrowed bytes.
struct bytes {
    const void *data;
    size_t length;
};

struct row {
    struct bytes key;
    struct bytes value;
};

enum { TABLE_KEY_MAX = 511 }; // bytes of a key, at least 1

struct tables;
struct MDB_txn;
struct MDB_cursor;

// A transaction. The rows that it returns point into the tables. They are valid until the
// transaction ends or, in a write transaction, until the next change.
struct transaction {
    struct tables *tables;
    struct MDB_txn *handle;                  // NULL while closed
    struct MDB_cursor *cursors[TABLE_COUNT]; // opened when first needed
    bool stale[TABLE_COUNT]; // read transactions: the cursor belongs to an earlier snapshot
    // Write transactions only:
    bool writing;
    bool undoing;               // changes are recorded in `undo`
    struct buffer undo;         // what the changes since transaction_mark replaced
    size_t undo_most;           // the owner's limit for the size of `undo`
    bool undo_lost;             // the limit was exceeded, so a rollback is impossible
    uint64_t changed_rows;      // counts every change; the owner resets it
    struct hash128 digest;      // of all rows but meta's
    uint64_t bytes;             // sum of the sizes of the same rows
    struct hash128 mark_digest; // `digest` and `bytes` at transaction_mark
    uint64_t mark_bytes;
    struct buffer changed_ids; // u64 each: see state_changed_ids
};

// Records that the session, lock entry, user or token with this id changes.
static inline void transaction_changes_id(struct transaction *transaction, uint64_t id)
{
    buffer_u64(&transaction->changed_ids, id);
}

// Opens an empty environment in the files "curlew.mdb" and "curlew.mdb-lock" of the directory, and
// discards their old content. Errors: LOCKED (another process uses the directory), IO, DISK_FULL,
// with a message in `failure`.
enum error tables_open(const char *directory, uint64_t map_bytes, struct tables **tables,
                       struct failure *failure);
// Closes the tables and removes their files. Requires that no transaction is open. NULL is allowed.
void tables_close(struct tables *tables);

// See state_save and state_resume. No transaction may be open. A truncated file gives empty tables.
enum error tables_save(struct tables *tables, const char *name);
enum error tables_resume(struct tables *tables, const char *name);
// See state_hide_file.
void tables_hide_file(struct tables *tables);

// See state_limit, state_room, state_release_free_pages and state_lacks_space_at.
void tables_limit(struct tables *tables, uint64_t bytes);
enum error tables_room(struct tables *tables, uint64_t enough, struct state_room *room);
bool tables_release_free_pages(struct tables *tables);
bool tables_lacks_space_at(const struct tables *tables, const void *address);
// See state_fit_memory and state_release_memory.
void tables_fit_memory(struct tables *tables, const struct state_memory *memory);
bool tables_release_memory(struct tables *tables, uint64_t *position);

// Begin a read transaction once, and then reset and renew it, which is much cheaper.
enum error transaction_read(struct tables *tables, struct transaction *transaction);
void transaction_reset(struct transaction *transaction);
enum error transaction_renew(struct transaction *transaction);
void transaction_end_read(struct transaction *transaction);

// Begins a write transaction, and leaves `digest` and `bytes` as they are. The caller frees `undo`
// and `changed_ids` with buffer_deinit.
enum error transaction_begin(struct tables *tables, struct transaction *transaction);
enum error transaction_commit(struct transaction *transaction);
void transaction_abort(struct transaction *transaction);

// After transaction_mark, either undo the changes with transaction_rollback, or keep them with
// transaction_release. A rollback requires that `undo_lost` is not set.
void transaction_mark(struct transaction *transaction);
void transaction_release(struct transaction *transaction);
enum error transaction_rollback(struct transaction *transaction);

// All functions below can return IO or DISK_FULL. Both are logged, and make the transaction
// unusable. MISSING means that there is no such row.
enum error table_get(struct transaction *transaction, enum table table, struct bytes key,
                     struct bytes *value);
// table_seek finds the first row whose key is >= `key`, which must not be empty. table_next
// continues from there. In a write transaction, table_get, table_put and table_remove also move the
// table's cursor.
enum error table_seek(struct transaction *transaction, enum table table, struct bytes key,
                      struct row *row);
enum error table_first(struct transaction *transaction, enum table table, struct row *row);
enum error table_next(struct transaction *transaction, enum table table, struct row *row);
// table_before finds the last row whose key is < `key`. table_previous continues backwards.
enum error table_before(struct transaction *transaction, enum table table, struct bytes key,
                        struct row *row);
enum error table_previous(struct transaction *transaction, enum table table, struct row *row);

// Starts to read the pages of this row and of about TABLE_AHEAD_ROWS rows of 2 kB that were written
// with it. Otherwise a database that does not fit into the memory is read one page at a time. Moves
// the cursor as table_get does.
enum { TABLE_AHEAD_ROWS = 64 };
void table_read_ahead(struct transaction *transaction, enum table table, struct bytes key);

// Returns what a row adds to the set digest.
static inline struct hash128 table_row_hash(enum table table, struct bytes key, struct bytes value)
{
    return hash128(value.data, value.length, hash64(key.data, key.length, (uint64_t)table));
}

// Counts the rows of the table.
enum error table_count(struct transaction *transaction, enum table table, uint64_t *count);
// Computes the size of the pages that hold the table's rows.
enum error table_bytes(struct transaction *transaction, enum table table, uint64_t *bytes);

// Adds or replaces a row. `key` and `value` must not point into the tables.
enum error table_put(struct transaction *transaction, enum table table, struct bytes key,
                     struct bytes value);
// Removes a row. Errors: MISSING.
enum error table_remove(struct transaction *transaction, enum table table, struct bytes key);
// Adds a row after the last one. Errors: CORRUPT if its key is not greater.
enum error table_append(struct transaction *transaction, enum table table, struct bytes key,
                        struct bytes value);
// Removes all rows of all tables; digest and bytes become zero.
enum error tables_clear(struct transaction *transaction);
