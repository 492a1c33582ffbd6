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
#include "storage/state/view_internal.h"

enum {
    CHANGE_NULL_DATA = 1,
    CHANGE_LEFT_OUT = 2,
    CHANGE_LISTED = 4, // there is an access list
    CHANGE_PARENT_LISTED = 8,
    CHANGE_LOST = 16, // since format 19, with LEFT_OUT: `data_lost`
    CHANGE_FLAGS = 31
};
enum {
    SPILL_BYTES = 256 << 10,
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
static void begin_row(struct changes *changes)
{
    size_t length = changes->user != NULL ? strlen(changes->user) : 0;

    buffer_zero(&changes->row, LENGTH_BYTES + 8);
    buffer_u8(&changes->row, (uint8_t)length);
    buffer_append(&changes->row, changes->user, length);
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
        begin_row(changes);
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

static struct bytes history_key(uint8_t key[HISTORY_KEY_BYTES], uint64_t zxid, uint32_t part)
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

enum error changes_spill(struct transaction *transaction, struct changes *changes)
{
    struct buffer *row = &changes->row;
    size_t whole = row->length - row->length % HISTORY_PART_BYTES;

    if (changes->zxid == 0 || row->length < SPILL_BYTES)
        return ERROR_OK;
    enum error error = write_parts(transaction, changes->zxid, changes->spilled,
                                   (struct bytes){row->data, whole}, table_append);
    changes->spilled += parts_of(whole);
    row->length -= whole;
    memmove(row->data, row->data + whole, row->length);
    return error;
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

// Removes the rows of a zxid whose changes have this many bytes.
static enum error remove_parts(struct transaction *transaction, struct state_position *position,
                               uint64_t zxid, uint64_t bytes)
{
    uint8_t key[HISTORY_KEY_BYTES];
    enum error error = ERROR_OK;
    uint32_t part = 0;

    for (uint64_t at = 0; at < bytes && error == ERROR_OK; at += HISTORY_PART_BYTES)
        error = table_remove(transaction, TABLE_HISTORY, history_key(key, zxid, part++));
    bytes += (uint64_t)part * HISTORY_KEY_BYTES;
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
    error = remove_parts(transaction, position, zxid, bytes);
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

// A record that is too long is completed as far as it was spilled, so that leave_gap can remove it.
enum error history_keep(struct transaction *transaction, struct state_position *position,
                        struct changes *changes, uint64_t zxid, uint64_t time_ms)
{
    const struct buffer *row = &changes->row;
    uint64_t bytes = collected_bytes(changes);
    enum error error = ERROR_OK;

    if (changes->spilled > 0)
        error = fill_spilled_header(transaction, zxid, bytes, time_ms);
    else if (bytes > 0)
        fill_header(row->data, bytes, time_ms);
    if (error == ERROR_OK)
        error = write_parts(transaction, zxid, changes->spilled,
                            (struct bytes){row->data, row->length}, table_append);
    if (bytes > 0)
        count_zxid(position, bytes);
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

// Reads all parts of the zxid whose first row is at the cursor. *changes points into that row, or
// into `whole` if there are several parts.
static enum error gather(struct transaction *transaction, struct buffer *whole, struct row row,
                         uint64_t *zxid, struct bytes *changes)
{
    uint8_t key[HISTORY_KEY_BYTES];
    uint64_t bytes;
    uint32_t parts;

    enum error error = count_parts(&row, &bytes, &parts);
    if (error != ERROR_OK)
        return error;
    *zxid = bytes_get_u64_be(row.key.data);
    *changes = row.value;
    if (parts > 1) {
        buffer_clear(whole);
        buffer_append(whole, row.value.data, row.value.length);
    }
    for (uint32_t part = 1; part < parts; part++) {
        struct bytes wanted = history_key(key, *zxid, part);
        error = table_next(transaction, TABLE_HISTORY, &row);
        if (error != ERROR_OK)
            return error == ERROR_MISSING ? ERROR_CORRUPT : error;
        if (row.key.length != wanted.length || memcmp(row.key.data, key, wanted.length) != 0)
            return ERROR_CORRUPT;
        buffer_append(whole, row.value.data, row.value.length);
        *changes = (struct bytes){whole->data, whole->length};
    }
    return changes->length == bytes ? ERROR_OK : ERROR_CORRUPT;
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

// Hides what the reader may not read, either by the access list at the time of the change or by the
// current one.
static enum error hide(struct view *view, struct change *change)
{
    size_t length = change->path_length;
    enum error error = view_hides(view, change->path, length, change->acl, &change->hidden);

    if (error == ERROR_OK && change->kind != CHANGE_CHANGED)
        error = view_hides(view, change->path, path_parent_length(change->path, length),
                           change->parent_acl, &change->parent_hidden);
    if (change->hidden) {
        change->stat = (struct stat_fields){0};
        change->data = NULL;
        change->data_length = 0;
        change->null_data = change->data_left_out = change->data_lost = false;
    }
    if (change->parent_hidden)
        change->parent = (struct stat_fields){0};
    return error;
}

// Whether the rest of the transaction deletes the znode. Another znode at its path can then have
// the same zxid and version.
static bool is_deleted_later(struct reader rest, const struct change *change)
{
    struct buffer path = {0};
    bool deleted = false;

    buffer_append(&path, change->path, change->path_length);
    while (!deleted && !rest.failed && reader_left(&rest) > 0) {
        struct change later = {0};
        read_change(&rest, &path, &later);
        deleted = later.kind == CHANGE_DELETED && later.path_length == change->path_length &&
                  memcmp(later.path, change->path, later.path_length) == 0;
    }
    buffer_deinit(&path);
    return deleted;
}

// Sets *going to false if the visitor stops.
static enum error visit_changes(struct view *view, uint64_t zxid, struct bytes changes,
                                change_visit visit, void *context, bool *going)
{
    struct reader reader;

    reader_init(&reader, changes.data, changes.length);
    reader_u32(&reader);
    struct change begun = {.zxid = zxid, .time_ms = reader_u64(&reader)};
    begun.user_length = reader_u8(&reader);
    begun.user = (const char *)reader_bytes(&reader, begun.user_length);
    buffer_clear(&view->change_path);
    while (*going && reader_left(&reader) > 0) {
        struct change change = begun;
        read_change(&reader, &view->change_path, &change);
        // A command has room for few such values, so searching for each one is cheap.
        if (!reader.failed && change.data_left_out && change.stat.data_length > HISTORY_DATA_MAX)
            change.data_lost |= is_deleted_later(reader, &change);
        enum error error = reader.failed ? ERROR_CORRUPT : hide(view, &change);
        if (error == ERROR_OK)
            error = view_step(view, change.path_length + change.data_length);
        if (error != ERROR_OK)
            return error;
        *going = visit(context, &change);
    }
    return ERROR_OK;
}

enum error view_changes(struct view *view, uint64_t after, change_visit visit, void *context)
{
    uint8_t key[HISTORY_KEY_BYTES];
    struct row row;
    bool going = true;

    if (after == UINT64_MAX)
        return ERROR_OK;
    enum error error =
        table_seek(&view->transaction, TABLE_HISTORY, history_key(key, after + 1, 0), &row);
    while (error == ERROR_OK && going) {
        struct bytes changes;
        uint64_t zxid;
        error = gather(&view->transaction, &view->changes, row, &zxid, &changes);
        if (error == ERROR_OK)
            error = visit_changes(view, zxid, changes, visit, context, &going);
        if (error == ERROR_OK && going)
            error = table_next(&view->transaction, TABLE_HISTORY, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error view_last_change(struct view *view, uint64_t zxid, uint64_t *last)
{
    uint8_t key[HISTORY_KEY_BYTES];
    struct row row;

    enum error error =
        table_before(&view->transaction, TABLE_HISTORY, history_key(key, zxid + 1, 0), &row);
    *last = error == ERROR_OK ? bytes_get_u64_be(row.key.data) : 0;
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error view_changes_back(struct view *view, uint64_t last, size_t bytes, uint64_t *after)
{
    uint8_t key[HISTORY_KEY_BYTES];
    struct row row;

    enum error error =
        table_before(&view->transaction, TABLE_HISTORY, history_key(key, last + 1, 0), &row);
    while (error == ERROR_OK && bytes_get_u64_be(row.key.data) > *after) {
        if (row.value.length >= bytes) {
            *after = bytes_get_u64_be(row.key.data) - 1;
            break;
        }
        bytes -= row.value.length;
        error = table_previous(&view->transaction, TABLE_HISTORY, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

uint64_t view_history_start(struct view *view)
{
    return view->position.history_start;
}

// A binary search. Zxids without changes have no row, so each step uses the first row at or after
// the middle.
enum error view_history_since(struct view *view, uint64_t time_ms, uint64_t *position,
                              bool *complete)
{
    uint64_t start = view->position.history_start;
    uint64_t low = start + 1, high = view->position.zxid + 1;
    uint8_t key[HISTORY_KEY_BYTES];
    struct row row;

    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        enum error error =
            table_seek(&view->transaction, TABLE_HISTORY, history_key(key, middle, 0), &row);
        if (error != ERROR_OK && error != ERROR_MISSING)
            return error;
        if (error == ERROR_OK && row.value.length < HEADER_BYTES)
            return ERROR_CORRUPT;
        if (error == ERROR_OK &&
            bytes_get_u64((const uint8_t *)row.value.data + LENGTH_BYTES) < time_ms)
            low = bytes_get_u64_be(row.key.data) + 1;
        else
            high = middle;
    }
    *position = low - 1;
    *complete = start == 0 || *position > start;
    return ERROR_OK;
}

// ---- Erasing -----------------------------------------------------------------------------------

struct rewrite {
    struct buffer whole; // the changes of one zxid, if they are in several rows
    struct buffer path;
    struct buffer row; // the same changes without the values
    bool erases;       // a value was left out of `row`
    bool deletes;      // the zxid deletes a znode at or below the path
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

// Copies the changes of a zxid to rewrite->row, and sets `flags` where it leaves a value out.
static enum error copy_erased(struct rewrite *rewrite, struct bytes changes, const struct op *op,
                              unsigned flags)
{
    struct reader reader;

    reader_init(&reader, changes.data, changes.length);
    reader_bytes(&reader, HEADER_BYTES - 1);
    reader_bytes(&reader, reader_u8(&reader));
    buffer_clear(&rewrite->path);
    buffer_clear(&rewrite->row);
    buffer_append(&rewrite->row, changes.data, changes.length - reader_left(&reader));
    rewrite->erases = rewrite->deletes = false;
    while (!reader.failed && reader_left(&reader) > 0) {
        const uint8_t *start = reader.at;
        struct change change = {0};
        read_change(&reader, &rewrite->path, &change);
        if (reader.failed)
            break;
        bool within = path_is_within(change.path, change.path_length, op->path, op->path_length);
        rewrite->deletes |= within && change.kind == CHANGE_DELETED;
        rewrite->erases |= within && change.data != NULL;
        if (within && change.data != NULL)
            append_erased(&rewrite->row, start, &change, flags);
        else
            buffer_append(&rewrite->row, start, (size_t)(reader.at - start));
    }
    bytes_put_u32(rewrite->row.data, (uint32_t)(rewrite->row.length - LENGTH_BYTES));
    return reader.failed ? ERROR_CORRUPT : ERROR_OK;
}

// A reader takes a missing value from the znode if zxid and version match. A transaction that
// deletes a znode and creates it again can write two values with the same version, so its values
// get CHANGE_LOST.
static enum error make_erased(struct rewrite *rewrite, struct bytes changes, const struct op *op)
{
    enum error error = copy_erased(rewrite, changes, op, CHANGE_LEFT_OUT);

    if (error == ERROR_OK && rewrite->erases && rewrite->deletes)
        error = copy_erased(rewrite, changes, op, CHANGE_LEFT_OUT | CHANGE_LOST);
    return error;
}

static enum error erase_values(struct transaction *transaction, struct state_position *position,
                               struct erasure *erasure, struct rewrite *rewrite)
{
    uint8_t key[HISTORY_KEY_BYTES];
    struct bytes changes;
    struct row row;
    uint64_t zxid;

    enum error error = table_first(transaction, TABLE_HISTORY, &row);
    while (error == ERROR_OK) {
        error = gather(transaction, &rewrite->whole, row, &zxid, &changes);
        if (error == ERROR_OK)
            error = make_erased(rewrite, changes, erasure->op);
        if (error != ERROR_OK || (rewrite->erases && !erasure_continues(erasure)))
            return error;
        if (!rewrite->erases) {
            error = table_next(transaction, TABLE_HISTORY, &row);
            continue;
        }
        erasure->rows += 1 + changes.length / HISTORY_PART_BYTES;
        error = remove_parts(transaction, position, zxid, changes.length);
        if (error == ERROR_OK)
            error = write_parts(transaction, zxid, 0,
                                (struct bytes){rewrite->row.data, rewrite->row.length}, table_put);
        count_zxid(position, rewrite->row.length);
        if (error == ERROR_OK)
            error = table_seek(transaction, TABLE_HISTORY, history_key(key, zxid + 1, 0), &row);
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
    buffer_deinit(&rewrite.whole);
    buffer_deinit(&rewrite.path);
    buffer_deinit(&rewrite.row);
    return error;
}
