// SPDX-License-Identifier: Apache-2.0
// The history of changes. The record of a zxid: u32 length of what follows, u64 time, u8 length and
// bytes of the user name, the changes.
//
// A change: u8 kind, u8 flags, u16 bytes of the path shared with the previous change, u16 length
// and bytes of the rest, stat, [access list], [parent's stat: created, deleted], [parent's access
// list], [u32 length and bytes of the data: created, changed].
#include "storage/state/history.h"

#include <string.h>

#include "storage/state/acl_rows.h"
#include "storage/state/changes.h"

enum {
    CHANGE_NULL_DATA = 1,
    CHANGE_LEFT_OUT = 2,
    CHANGE_LISTED = 4, // there is an access list
    CHANGE_PARENT_LISTED = 8,
    CHANGE_LOST = 16, // since format 19, with LEFT_OUT: `data_lost`
    CHANGE_FLAGS = 31
};
enum {
    WINDOW_BYTES = 4 * HISTORY_CHANGE_BYTES_MAX, // about so much of a record is in memory
    LENGTH_BYTES = 4,
    HEADER_BYTES = LENGTH_BYTES + 8 + 1, // without the user's name
};

// ---- Collecting --------------------------------------------------------------------------------

static size_t shared_length(const struct buffer *before, const char *path, size_t length)
{
    size_t most = before->length < length ? before->length : length;
    size_t shared = 0;

    // Compare 64 bytes at a time first: the paths in a deep subtree differ only at their ends.
    while (shared + 64 <= most && memcmp(before->data + shared, path + shared, 64) == 0)
        shared += 64;
    while (shared < most && before->data[shared] == (uint8_t)path[shared])
        shared++;
    return shared;
}

static void note_path(struct changes *changes, const struct change *change)
{
    size_t shared = shared_length(&changes->path, change->path, change->path_length);
    size_t rest = change->path_length - shared;

    buffer_u16(&changes->row, (uint16_t)shared);
    buffer_u16(&changes->row, (uint16_t)rest);
    buffer_append(&changes->row, change->path + shared, rest);
    changes->path.length = shared;
    buffer_append(&changes->path, change->path + shared, rest);
}

// Leaves room for the length and the time, which history_keep fills in.
static void begin_row(struct buffer *row, const char *user, size_t length)
{
    buffer_zero(row, LENGTH_BYTES + 8);
    buffer_u8(row, (uint8_t)length);
    buffer_append(row, user, length);
}

static uint64_t collected_bytes(const struct changes *changes)
{
    return (uint64_t)changes->spilled * HISTORY_PART_BYTES + changes->row.length;
}

void changes_note(struct changes *changes, const struct change *change)
{
    bool left_out = change->data_length > HISTORY_DATA_MAX;
    unsigned flags = (change->null_data ? CHANGE_NULL_DATA : 0) | (left_out ? CHANGE_LEFT_OUT : 0) |
                     (change->acl.length > 0 ? CHANGE_LISTED : 0) |
                     (change->parent_acl.length > 0 ? CHANGE_PARENT_LISTED : 0);
    struct buffer *row = &changes->row;

    if (changes->too_long)
        return;
    if (row->length == 0 && changes->spilled == 0)
        begin_row(row, changes->user, changes->user != NULL ? strlen(changes->user) : 0);
    buffer_u8(row, change->kind);
    buffer_u8(row, (uint8_t)flags);
    note_path(changes, change);
    stat_write(row, &change->stat);
    if (change->acl.length > 0)
        buffer_string(row, change->acl.data, change->acl.length);
    if (change->kind != CHANGE_CHANGED)
        stat_write(row, &change->parent);
    if (change->parent_acl.length > 0)
        buffer_string(row, change->parent_acl.data, change->parent_acl.length);
    if (change->kind != CHANGE_DELETED)
        buffer_string(row, change->data, left_out ? 0 : change->data_length);
    if (collected_bytes(changes) > HISTORY_BYTES_MAX) {
        changes->too_long = true;
        buffer_deinit(row);
    }
}

void changes_forget(struct changes *changes)
{
    changes->zxid = 0;
    changes->spilled = 0;
    buffer_clear(&changes->row);
    buffer_clear(&changes->path);
    changes->too_long = false;
}

void changes_deinit(struct changes *changes)
{
    buffer_deinit(&changes->row);
    buffer_deinit(&changes->path);
}

// ---- Storing -----------------------------------------------------------------------------------

struct bytes history_key(uint8_t key[HISTORY_KEY_BYTES], uint64_t zxid, uint32_t part)
{
    bytes_put_u64_be(key, zxid);
    bytes_put_u32(key + 8, __builtin_bswap32(part)); // big-endian
    return (struct bytes){.data = key, .length = HISTORY_KEY_BYTES};
}

static size_t part_length(uint64_t left)
{
    return left < HISTORY_PART_BYTES ? (size_t)left : HISTORY_PART_BYTES;
}

typedef enum error (*row_write)(struct transaction *transaction, enum table table, struct bytes key,
                                struct bytes value);

// Writes `bytes` as the parts from number `part` on.
static enum error write_parts(struct transaction *transaction, uint64_t zxid, uint32_t part,
                              struct bytes bytes, row_write write)
{
    uint8_t key[HISTORY_KEY_BYTES];
    enum error error = ERROR_OK;

    for (size_t at = 0; at < bytes.length && error == ERROR_OK; at += HISTORY_PART_BYTES) {
        struct bytes value = {(const uint8_t *)bytes.data + at, part_length(bytes.length - at)};
        error = write(transaction, TABLE_HISTORY, history_key(key, zxid, part++), value);
    }
    return error;
}

static uint32_t parts_of(uint64_t bytes)
{
    return (uint32_t)((bytes + HISTORY_PART_BYTES - 1) / HISTORY_PART_BYTES);
}

// Counts a zxid whose changes have this many bytes.
static void count_zxid(struct state_position *position, uint64_t bytes)
{
    position->history_zxids++;
    position->history_bytes += bytes + (uint64_t)parts_of(bytes) * HISTORY_KEY_BYTES;
}

static enum error spill(struct transaction *transaction, struct changes *changes, row_write write)
{
    struct buffer *row = &changes->row;
    size_t whole = row->length - row->length % HISTORY_PART_BYTES;

    if (changes->zxid == 0 || row->length < WINDOW_BYTES)
        return ERROR_OK;
    enum error error = write_parts(transaction, changes->zxid, changes->spilled,
                                   (struct bytes){row->data, whole}, write);
    changes->spilled += parts_of(whole);
    row->length -= whole;
    memmove(row->data, row->data + whole, row->length);
    return error;
}

enum error changes_spill(struct transaction *transaction, struct changes *changes)
{
    return spill(transaction, changes, table_append);
}

// Computes the size and the number of rows of a zxid from its first row. Errors: CORRUPT.
static enum error count_parts(const struct row *first, uint64_t *bytes, uint32_t *parts)
{
    if (first->key.length != HISTORY_KEY_BYTES || first->value.length < HEADER_BYTES)
        return ERROR_CORRUPT;
    *bytes = (uint64_t)bytes_get_u32(first->value.data) + LENGTH_BYTES;
    *parts = parts_of(*bytes);
    return ERROR_OK;
}

// Stops counting a record of this many bytes, and removes its parts from number `part` on.
static enum error remove_parts(struct transaction *transaction, struct state_position *position,
                               uint64_t zxid, uint32_t part, uint64_t bytes)
{
    uint8_t key[HISTORY_KEY_BYTES];
    enum error error = ERROR_OK;

    for (; part < parts_of(bytes) && error == ERROR_OK; part++)
        error = table_remove(transaction, TABLE_HISTORY, history_key(key, zxid, part));
    bytes += (uint64_t)parts_of(bytes) * HISTORY_KEY_BYTES;
    if (error == ERROR_MISSING || position->history_zxids == 0 || position->history_bytes < bytes)
        return ERROR_CORRUPT;
    position->history_zxids--;
    position->history_bytes -= bytes;
    return error;
}

static enum error drop_oldest(struct transaction *transaction, struct state_position *position)
{
    struct row row;
    uint64_t bytes;
    uint32_t parts;

    enum error error = table_first(transaction, TABLE_HISTORY, &row);
    if (error == ERROR_OK)
        error = count_parts(&row, &bytes, &parts);
    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_CORRUPT : error;
    uint64_t zxid = bytes_get_u64_be(row.key.data);
    error = remove_parts(transaction, position, zxid, 0, bytes);
    position->history_start = zxid;
    return error;
}

enum error history_trim(struct transaction *transaction, struct state_position *position)
{
    enum error error = ERROR_OK;

    while (error == ERROR_OK && (position->history_zxids > HISTORY_ZXIDS_MAX ||
                                 position->history_bytes > HISTORY_BYTES_MAX))
        error = drop_oldest(transaction, position);
    return error;
}

// Empties the history, because changes before a gap are useless to watchers.
static enum error leave_gap(struct transaction *transaction, struct state_position *position,
                            uint64_t zxid)
{
    enum error error = ERROR_OK;

    while (error == ERROR_OK && position->history_zxids > 0)
        error = drop_oldest(transaction, position);
    position->history_start = zxid;
    return error;
}

static void fill_header(uint8_t *first_part, uint64_t bytes, uint64_t time_ms)
{
    bytes_put_u32(first_part, (uint32_t)(bytes - LENGTH_BYTES));
    bytes_put_u64(first_part + LENGTH_BYTES, time_ms);
}

static enum error fill_spilled_header(struct transaction *transaction, uint64_t zxid,
                                      uint64_t bytes, uint64_t time_ms)
{
    uint8_t key[HISTORY_KEY_BYTES], part[HISTORY_PART_BYTES];
    struct bytes value;

    enum error error = table_get(transaction, TABLE_HISTORY, history_key(key, zxid, 0), &value);
    if (error != ERROR_OK || value.length != sizeof part)
        return error == ERROR_OK || error == ERROR_MISSING ? ERROR_CORRUPT : error;
    memcpy(part, value.data, sizeof part);
    fill_header(part, bytes, time_ms);
    return write_parts(transaction, zxid, 0, (struct bytes){part, sizeof part}, table_put);
}

// Stores what was not spilled, and counts the record.
static enum error complete(struct transaction *transaction, struct state_position *position,
                           struct changes *changes, uint64_t time_ms, row_write write)
{
    const struct buffer *row = &changes->row;
    uint64_t bytes = collected_bytes(changes);
    enum error error = ERROR_OK;

    if (bytes == 0)
        return ERROR_OK;
    count_zxid(position, bytes);
    if (changes->spilled > 0)
        error = fill_spilled_header(transaction, changes->zxid, bytes, time_ms);
    else
        fill_header(row->data, bytes, time_ms);
    return error != ERROR_OK ? error
                             : write_parts(transaction, changes->zxid, changes->spilled,
                                           (struct bytes){row->data, row->length}, write);
}

// A record that is too long is completed as far as it was spilled, so that leave_gap can remove it.
enum error history_keep(struct transaction *transaction, struct state_position *position,
                        struct changes *changes, uint64_t zxid, uint64_t time_ms)
{
    changes->zxid = zxid;
    enum error error = complete(transaction, position, changes, time_ms, table_append);

    if (error == ERROR_OK && changes->too_long)
        error = leave_gap(transaction, position, zxid);
    changes_forget(changes);
    return error;
}

enum error history_check_row(struct history_load *load, struct bytes key, struct bytes value)
{
    if (key.length != HISTORY_KEY_BYTES)
        return ERROR_CORRUPT;
    uint64_t zxid = bytes_get_u64_be(key.data);
    uint32_t part = __builtin_bswap32(bytes_get_u32((const uint8_t *)key.data + 8));
    if (part == 0) {
        if (load->missing > 0 || zxid <= load->zxid || value.length < HEADER_BYTES)
            return ERROR_CORRUPT;
        load->zxid = zxid;
        load->missing = (uint64_t)bytes_get_u32(value.data) + LENGTH_BYTES;
    } else if (zxid != load->zxid || part != load->part + 1) {
        return ERROR_CORRUPT;
    }
    if (load->missing == 0 || value.length != part_length(load->missing))
        return ERROR_CORRUPT;
    load->part = part;
    load->missing -= value.length;
    return ERROR_OK;
}

// ---- Reading -----------------------------------------------------------------------------------

// Makes sure that the reader has the whole next change. Moves the table's cursor if there are
// several parts. Returns MISSING at the end of the record.
static enum error record_advance(struct history_record *record)
{
    struct reader *reader = &record->reader;
    struct buffer *window = record->window;
    size_t rest = reader_left(reader);
    uint8_t key[HISTORY_KEY_BYTES];
    struct row row;

    if (record->loaded == record->bytes || rest > HISTORY_CHANGE_BYTES_MAX)
        return reader->failed ? ERROR_CORRUPT : rest > 0 ? ERROR_OK : ERROR_MISSING;
    uint64_t all = rest + record->bytes - record->loaded;
    buffer_clear(window); // it grows only the first time, when the reader is not inside it
    memmove(buffer_reserve(window, all < WINDOW_BYTES ? all : WINDOW_BYTES), reader->at, rest);
    window->length = rest;
    struct bytes wanted = history_key(key, record->zxid, parts_of(record->loaded));
    enum error error = table_seek(record->transaction, TABLE_HISTORY, wanted, &row);
    while (error == ERROR_OK) {
        if (row.key.length != wanted.length || memcmp(row.key.data, key, wanted.length) != 0 ||
            row.value.length != part_length(record->bytes - record->loaded))
            return ERROR_CORRUPT;
        buffer_append(window, row.value.data, row.value.length);
        record->loaded += row.value.length;
        if (record->loaded == record->bytes || window->length + HISTORY_PART_BYTES > WINDOW_BYTES)
            break;
        history_key(key, record->zxid, parts_of(record->loaded));
        error = table_next(record->transaction, TABLE_HISTORY, &row);
    }
    reader_init(reader, window->data, window->length);
    return error == ERROR_MISSING ? ERROR_CORRUPT : error;
}

enum error history_record_open(struct history_record *record, struct transaction *transaction,
                               struct buffer *window, const struct row *first)
{
    struct reader *reader = &record->reader;
    uint32_t parts;

    enum error error = count_parts(first, &record->bytes, &parts);
    if (error != ERROR_OK || first->value.length != part_length(record->bytes))
        return ERROR_CORRUPT;
    record->transaction = transaction;
    record->window = window;
    record->zxid = bytes_get_u64_be(first->key.data);
    record->loaded = first->value.length;
    reader_init(reader, first->value.data, first->value.length);
    reader_u32(reader);
    record->time_ms = reader_u64(reader);
    record->user_length = reader_u8(reader);
    const uint8_t *user = reader_bytes(reader, record->user_length);
    if (reader->failed)
        return ERROR_CORRUPT;
    memcpy(record->user, user, record->user_length);
    return ERROR_OK;
}

enum error history_record_skip(const struct history_record *record, struct row *row)
{
    uint8_t key[HISTORY_KEY_BYTES];

    if (record->bytes <= HISTORY_PART_BYTES)
        return table_next(record->transaction, TABLE_HISTORY, row);
    return table_seek(record->transaction, TABLE_HISTORY, history_key(key, record->zxid + 1, 0),
                      row);
}

// `path` holds the path of the previous change, and receives the new one.
static void read_path(struct reader *reader, struct buffer *path, struct change *change)
{
    size_t shared = reader_u16(reader), rest = reader_u16(reader);
    const uint8_t *bytes = reader_bytes(reader, rest);

    if (shared > path->length || shared + rest > ZNODE_PATH_MAX)
        reader_fail(reader);
    if (reader->failed)
        return;
    path->length = shared;
    buffer_append(path, bytes, rest);
    change->path = (const char *)path->data;
    change->path_length = path->length;
}

static void read_list(struct reader *reader, struct acl *acl)
{
    acl->data = reader_string(reader, ACL_BYTES_MAX, &acl->length);
    if (acl->length == 0)
        reader_fail(reader);
}

static void read_change(struct reader *reader, struct buffer *path, struct change *change)
{
    change->kind = reader_u8(reader);
    unsigned flags = reader_u8(reader);
    change->null_data = (flags & CHANGE_NULL_DATA) != 0;
    change->data_left_out = (flags & CHANGE_LEFT_OUT) != 0;
    change->data_lost = (flags & CHANGE_LOST) != 0;
    read_path(reader, path, change);
    stat_read(reader, &change->stat);
    if ((flags & CHANGE_LISTED) != 0)
        read_list(reader, &change->acl);
    if (change->kind != CHANGE_CHANGED)
        stat_read(reader, &change->parent);
    if ((flags & CHANGE_PARENT_LISTED) != 0)
        read_list(reader, &change->parent_acl);
    if (change->kind != CHANGE_DELETED)
        change->data = reader_string(reader, HISTORY_DATA_MAX, &change->data_length);
    if (change->data_length == 0)
        change->data = NULL;
    if (change->kind < CHANGE_CREATED || change->kind > CHANGE_DELETED || flags > CHANGE_FLAGS)
        reader_fail(reader);
    change->last = reader_left(reader) == 0;
}

// Whether the rest of the transaction deletes the znode. Another znode at its path can then have
// the same zxid and version.
static bool is_deleted_later(struct history_record rest, const struct change *change)
{
    struct buffer path = {0}, window = {0};
    bool deleted = false;

    rest.window = &window;
    buffer_append(&path, change->path, change->path_length);
    while (!deleted && record_advance(&rest) == ERROR_OK) {
        struct change later = {0};
        read_change(&rest.reader, &path, &later);
        if (rest.reader.failed)
            break;
        deleted = later.kind == CHANGE_DELETED && later.path_length == change->path_length &&
                  memcmp(later.path, change->path, later.path_length) == 0;
    }
    buffer_deinit(&path);
    buffer_deinit(&window);
    return deleted;
}

enum error history_record_next(struct history_record *record, struct buffer *path,
                               struct change *change)
{
    enum error error = record_advance(record);

    if (error != ERROR_OK)
        return error;
    *change = (struct change){.zxid = record->zxid,
                              .time_ms = record->time_ms,
                              .user = record->user,
                              .user_length = record->user_length};
    read_change(&record->reader, path, change);
    if (record->reader.failed)
        return ERROR_CORRUPT;
    // A command has room for few such values, so searching for each one is cheap.
    if (change->data_left_out && change->stat.data_length > HISTORY_DATA_MAX)
        change->data_lost |= is_deleted_later(*record, change);
    return ERROR_OK;
}

enum error history_record_time(const struct row *first, uint64_t *time_ms)
{
    if (first->value.length < HEADER_BYTES)
        return ERROR_CORRUPT;
    *time_ms = bytes_get_u64((const uint8_t *)first->value.data + LENGTH_BYTES);
    return ERROR_OK;
}

// ---- Erasing -----------------------------------------------------------------------------------

struct rewrite {
    struct buffer window, path; // for reading
    struct changes erased;      // the same changes without the values
    bool erases;                // the zxid has a value to leave out
    bool deletes;               // it deletes a znode at or below the path
};

// Appends an encoded change without its value, which is its last field.
static void append_erased(struct buffer *row, const uint8_t *start, const struct change *change,
                          unsigned flags)
{
    size_t at = row->length;

    buffer_append(row, start, (size_t)(change->data - start) - LENGTH_BYTES);
    buffer_u32(row, 0);
    row->data[at + 1] |= (uint8_t)flags;
}

// Finds out what the record has at or below the path.
static enum error survey(struct rewrite *rewrite, struct history_record record, const struct op *op)
{
    enum error error;

    rewrite->erases = rewrite->deletes = false;
    buffer_clear(&rewrite->path);
    while ((error = record_advance(&record)) == ERROR_OK) {
        struct change change = {0};
        read_change(&record.reader, &rewrite->path, &change);
        if (record.reader.failed)
            return ERROR_CORRUPT;
        bool within = path_is_within(change.path, change.path_length, op->path, op->path_length);
        rewrite->deletes |= within && change.kind == CHANGE_DELETED;
        rewrite->erases |= within && change.data != NULL;
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// Replaces a record that `survey` has read. The new one is shorter, so it overwrites only parts
// that were read.
//
// A reader takes a missing value from the znode if zxid and version match. A transaction that
// deletes a znode and creates it again can write two values with the same version, so its values
// get CHANGE_LOST.
static enum error erase_record(struct rewrite *rewrite, struct history_record *record,
                               struct state_position *position, const struct op *op)
{
    unsigned flags = CHANGE_LEFT_OUT | (rewrite->deletes ? CHANGE_LOST : 0);
    struct changes *erased = &rewrite->erased;
    enum error error = ERROR_OK;

    changes_forget(erased);
    erased->zxid = record->zxid;
    begin_row(&erased->row, record->user, record->user_length);
    buffer_clear(&rewrite->path);
    while (error == ERROR_OK && (error = record_advance(record)) == ERROR_OK) {
        const uint8_t *start = record->reader.at;
        struct change change = {0};
        read_change(&record->reader, &rewrite->path, &change);
        if (change.data != NULL &&
            path_is_within(change.path, change.path_length, op->path, op->path_length))
            append_erased(&erased->row, start, &change, flags);
        else
            buffer_append(&erased->row, start, (size_t)(record->reader.at - start));
        error = spill(record->transaction, erased, table_put);
    }
    if (error == ERROR_MISSING)
        error = remove_parts(record->transaction, position, record->zxid,
                             parts_of(collected_bytes(erased)), record->bytes);
    return error != ERROR_OK
               ? error
               : complete(record->transaction, position, erased, record->time_ms, table_put);
}

static enum error erase_values(struct transaction *transaction, struct state_position *position,
                               struct erasure *erasure, struct rewrite *rewrite)
{
    uint8_t key[HISTORY_KEY_BYTES];
    struct history_record record;
    struct row row;

    enum error error = table_first(transaction, TABLE_HISTORY, &row);
    while (error == ERROR_OK) {
        error = history_record_open(&record, transaction, &rewrite->window, &row);
        if (error == ERROR_OK)
            error = survey(rewrite, record, erasure->op);
        if (error != ERROR_OK || (rewrite->erases && !erasure_continues(erasure)))
            return error;
        if (!rewrite->erases) {
            error = history_record_skip(&record, &row);
            continue;
        }
        erasure->rows += 1 + record.bytes / HISTORY_PART_BYTES;
        error = erase_record(rewrite, &record, position, erasure->op);
        if (error == ERROR_OK)
            error =
                table_seek(transaction, TABLE_HISTORY, history_key(key, record.zxid + 1, 0), &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// The history then starts at the last change, not at this command: a watcher that has read
// everything needs no reset.
static enum error erase_changes(struct transaction *transaction, struct state_position *position,
                                struct erasure *erasure)
{
    enum error error = ERROR_OK;

    while (error == ERROR_OK && position->history_zxids > 0 && erasure_continues(erasure)) {
        uint64_t before = position->history_bytes;
        error = drop_oldest(transaction, position);
        erasure->rows += 1 + (before - position->history_bytes) / HISTORY_PART_BYTES;
    }
    return error;
}

enum error history_erase(struct transaction *transaction, struct state_position *position,
                         struct erasure *erasure)
{
    struct rewrite rewrite = {0};

    if (erasure->op->kind == ERASE_CHANGES)
        return erase_changes(transaction, position, erasure);
    enum error error = erase_values(transaction, position, erasure, &rewrite);
    buffer_deinit(&rewrite.window);
    buffer_deinit(&rewrite.path);
    changes_deinit(&rewrite.erased);
    return error;
}
