// SPDX-License-Identifier: Apache-2.0
// A quota's record: u64 max znodes, max bytes, znodes, bytes, u8 whether it is still being counted,
// and then the *mark*: the last path that was counted.
//
// A large subtree is counted in path order, in steps of one command each. A change up to the mark
// is counted when it happens. A change after the mark is counted when a step reaches it.
#include "storage/state/quota_rows.h"

#include <string.h>

#include "storage/command/principal.h"

enum {
    ROW_QUOTA = 'q',
    RECORD_BYTES = 33, // before the mark
    LEVEL_BYTES = 12,
};

struct counted {
    struct quota quota;
    struct buffer mark; // empty: nothing was counted yet
};

// The znodes or the bytes of a subtree during one multi.
struct measure {
    uint64_t allowed; // the usage allowed at the end of the multi
    // The operation that last took the usage above `allowed`; UINT32_MAX: it fits.
    uint32_t above_since;
};

struct tally {
    struct measure nodes;
    struct measure bytes;
    size_t path_length;
    char path[QUOTA_PATH_MAX];
};

// ---- Rows --------------------------------------------------------------------------------------

struct bytes quota_key(uint8_t key[TABLE_KEY_MAX], const char *path, size_t length)
{
    size_t taken = length < TABLE_KEY_MAX - 2 ? length : TABLE_KEY_MAX - 2;

    key[0] = ROW_QUOTA;
    for (size_t i = 0; i < taken; i++)
        key[1 + i] = (uint8_t)(path[i] == '/' ? 0 : path[i]);
    return (struct bytes){.data = key, .length = 1 + taken};
}

bool quota_row_is(struct bytes key)
{
    return *(const uint8_t *)key.data == ROW_QUOTA;
}

bool quota_row_plausible(struct bytes key, struct bytes value)
{
    return key.length > 2 && key.length <= 1 + QUOTA_PATH_MAX && value.length >= RECORD_BYTES &&
           value.length <= RECORD_BYTES + ZNODE_PATH_MAX;
}

enum error quota_decode(const struct row *row, struct quota *quota, struct buffer *mark)
{
    const char *path = (const char *)row->key.data + 1;
    struct reader reader;

    if (!quota_row_plausible(row->key, row->value))
        return ERROR_CORRUPT;
    reader_init(&reader, row->value.data, row->value.length);
    quota->path_length = row->key.length - 1;
    for (size_t i = 0; i < quota->path_length; i++)
        quota->path[i] = path[i] == 0 ? '/' : path[i];
    quota->max_nodes = reader_u64(&reader);
    quota->max_bytes = reader_u64(&reader);
    quota->nodes = reader_u64(&reader);
    quota->bytes = reader_u64(&reader);
    quota->counting = reader_u8(&reader) != 0;
    if (mark != NULL) {
        buffer_clear(mark);
        buffer_append(mark, reader.at, reader_left(&reader));
    }
    return ERROR_OK;
}

static enum error write_row(struct tree *tree, const struct counted *counted)
{
    const struct quota *quota = &counted->quota;
    uint8_t key[TABLE_KEY_MAX];
    struct buffer record = {0};

    buffer_u64(&record, quota->max_nodes);
    buffer_u64(&record, quota->max_bytes);
    buffer_u64(&record, quota->nodes);
    buffer_u64(&record, quota->bytes);
    buffer_u8(&record, quota->counting);
    if (quota->counting)
        buffer_append(&record, counted->mark.data, counted->mark.length);
    enum error error =
        table_put(tree->transaction, TABLE_ACCESS, quota_key(key, quota->path, quota->path_length),
                  (struct bytes){record.data, record.length});
    buffer_deinit(&record);
    return error;
}

// Finds the quota that covers the path. Only the last quota at or before the path can do so.
enum error quota_find(struct transaction *transaction, const char *path, size_t length,
                      struct quota *quota, struct buffer *mark)
{
    uint8_t bytes[TABLE_KEY_MAX];
    struct bytes key = quota_key(bytes, path, length);
    struct row row;

    bytes[key.length++] = 0; // this key sorts after the path, and before its descendants
    enum error error = table_before(transaction, TABLE_ACCESS, key, &row);
    if (error != ERROR_OK || !quota_row_is(row.key))
        return error != ERROR_OK ? error : ERROR_MISSING;
    error = quota_decode(&row, quota, mark);
    if (error != ERROR_OK)
        return error;
    return path_is_within(path, length, quota->path, quota->path_length) ? ERROR_OK : ERROR_MISSING;
}

// ---- Changes -----------------------------------------------------------------------------------

static bool exceeds(uint64_t there, int64_t more, uint64_t most)
{
    return more > 0 && there + (uint64_t)more > most;
}

static struct measure measure_begin(uint64_t there, uint64_t most)
{
    return (struct measure){.allowed = there > most ? there : most, .above_since = UINT32_MAX};
}

static void measure_note(struct measure *measure, uint64_t usage, uint32_t op)
{
    if (usage <= measure->allowed)
        measure->above_since = UINT32_MAX;
    else if (measure->above_since == UINT32_MAX)
        measure->above_since = op;
}

// Finds or adds the quota's tally. There are at most QUOTAS_MAX, and no multi changes a limit.
static struct tally *tally_of(struct buffer *list, const struct quota *quota)
{
    struct tally *tally;

    for (size_t end = list->length; end > 0; end -= sizeof *tally) {
        tally = (struct tally *)(void *)(list->data + end) - 1;
        if (tally->path_length == quota->path_length &&
            memcmp(tally->path, quota->path, quota->path_length) == 0)
            return tally;
    }
    tally = (void *)buffer_reserve(list, sizeof *tally);
    list->length += sizeof *tally;
    *tally = (struct tally){.nodes = measure_begin(quota->nodes, quota->max_nodes),
                            .bytes = measure_begin(quota->bytes, quota->max_bytes),
                            .path_length = quota->path_length};
    memcpy(tally->path, quota->path, quota->path_length);
    return tally;
}

// `quota` has the usage before the change.
static enum error admit(struct quota_tallies *tallies, const struct quota *quota, int nodes,
                        int64_t bytes)
{
    if (!tallies->deferred)
        return exceeds(quota->nodes, nodes, quota->max_nodes) ||
                       exceeds(quota->bytes, bytes, quota->max_bytes)
                   ? ERROR_QUOTA_EXCEEDED
                   : ERROR_OK;
    struct tally *tally = tally_of(&tallies->list, quota);
    measure_note(&tally->nodes, quota->nodes + (uint64_t)(int64_t)nodes, tallies->op);
    measure_note(&tally->bytes, quota->bytes + (uint64_t)bytes, tallies->op);
    return ERROR_OK;
}

uint32_t quota_judge(struct tree *tree)
{
    struct buffer *list = &tree->quotas.list;
    uint32_t first = UINT32_MAX;

    for (size_t at = 0; at < list->length; at += sizeof(struct tally)) {
        const struct tally *tally = (const void *)(list->data + at);
        if (tally->nodes.above_since < first)
            first = tally->nodes.above_since;
        if (tally->bytes.above_since < first)
            first = tally->bytes.above_since;
    }
    buffer_deinit(list);
    tree->quotas.deferred = false;
    return first;
}

enum error quota_note(struct tree *tree, const char *path, size_t length, int nodes, int64_t bytes)
{
    struct counted counted = {0};
    struct quota *quota = &counted.quota;

    if (tree->position->quota_count == 0 || (nodes == 0 && bytes == 0))
        return ERROR_OK;
    enum error error = quota_find(tree->transaction, path, length, quota, &counted.mark);
    bool ahead = error == ERROR_OK && quota->counting &&
                 path_order(path, length, (const char *)counted.mark.data, counted.mark.length) > 0;
    if (error == ERROR_OK && !quota->counting)
        error = admit(&tree->quotas, quota, nodes, bytes);
    if (error == ERROR_OK && !ahead) {
        quota->nodes += (uint64_t)(int64_t)nodes;
        quota->bytes += (uint64_t)bytes;
        error = write_row(tree, &counted);
    }
    buffer_deinit(&counted.mark);
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// ---- Counting ----------------------------------------------------------------------------------

// A position in the subtree: the znodes whose children are being counted, and the last path
// counted.
struct walk {
    struct transaction *transaction;
    struct buffer levels; // for each znode: u64 id, u32 length of its path
    struct buffer *path;
};

static void push_level(struct walk *walk, uint64_t id, size_t path_length)
{
    buffer_u64(&walk->levels, id);
    buffer_u32(&walk->levels, (uint32_t)path_length);
}

// Descends along the path of the mark, as far as it still exists.
static enum error resume(struct walk *walk, uint64_t top, size_t top_length)
{
    const char *path = (const char *)walk->path->data;
    size_t length = walk->path->length, start = top_length + 1;
    uint64_t parent = top;
    struct spot spot;

    push_level(walk, top, top_length);
    while (start < length) {
        const char *slash = memchr(path + start, '/', length - start);
        size_t end = slash != NULL ? (size_t)(slash - path) : length;
        enum error error = tree_child(walk->transaction, parent, path + start, end - start, &spot);
        if (error == ERROR_NO_NODE) {
            walk->path->length = end; // continue after the deleted name
            return ERROR_OK;
        }
        if (error != ERROR_OK)
            return error;
        push_level(walk, spot.node.id, end);
        parent = spot.node.id;
        start = end + 1;
    }
    return ERROR_OK;
}

// Moves to the next znode in path order. Returns MISSING at the end.
static enum error step(struct walk *walk, struct spot *spot)
{
    struct buffer *path = walk->path;
    struct children child;

    while (walk->levels.length > 0) {
        const uint8_t *level = walk->levels.data + walk->levels.length - LEVEL_BYTES;
        size_t above = bytes_get_u32(level + 8);
        size_t name = path->length > above ? path->length - above - 1 : 0;
        const char *after = name > 0 ? (const char *)path->data + above + 1 : NULL;
        enum error error =
            children_after(&child, walk->transaction, bytes_get_u64(level), after, name);
        if (error == ERROR_OK) {
            path->length = above;
            buffer_u8(path, '/');
            buffer_append(path, child.name, child.length);
            error = node_decode(child.row.key, child.row.value, spot);
            if (error == ERROR_OK && spot->node.num_children > 0)
                push_level(walk, spot->node.id, path->length);
            return error;
        }
        if (error != ERROR_MISSING)
            return error;
        path->length = above;
        walk->levels.length -= LEVEL_BYTES;
    }
    return ERROR_MISSING;
}

static void count(struct quota *quota, const struct node *node)
{
    quota->nodes++;
    quota->bytes += node->data_length;
}

static enum error count_some(struct tree *tree, struct counted *counted)
{
    struct walk walk = {.transaction = tree->transaction, .path = &counted->mark};
    struct quota *quota = &counted->quota;
    struct spot spot;

    enum error error = tree_find(tree->transaction, quota->path, quota->path_length, &spot);
    if (error == ERROR_OK && counted->mark.length == 0) {
        buffer_append(&counted->mark, quota->path, quota->path_length);
        count(quota, &spot.node);
    }
    if (error == ERROR_OK)
        error = resume(&walk, spot.node.id, quota->path_length);
    for (unsigned i = 0; i < QUOTA_STEP_NODES && error == ERROR_OK; i++) {
        error = step(&walk, &spot);
        if (error == ERROR_OK)
            count(quota, &spot.node);
    }
    buffer_deinit(&walk.levels);
    quota->counting = error == ERROR_OK;
    return error == ERROR_MISSING || error == ERROR_NO_NODE ? ERROR_OK : error;
}

// ---- Operations --------------------------------------------------------------------------------

// Fails with BAD_ARGUMENTS if another quota is below the path.
static enum error check_below(struct tree *tree, const struct op *op)
{
    uint8_t bytes[TABLE_KEY_MAX];
    struct bytes key = quota_key(bytes, op->path, op->path_length);
    struct row row;

    bytes[key.length++] = 0;
    enum error error = table_seek(tree->transaction, TABLE_ACCESS, key, &row);
    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_OK : error;
    return row.key.length > key.length && memcmp(row.key.data, key.data, key.length) == 0
               ? ERROR_BAD_ARGUMENTS
               : ERROR_OK;
}

static enum error begin(struct tree *tree, const struct op *op, struct counted *counted)
{
    struct quota *quota = &counted->quota;
    struct spot spot;

    buffer_clear(&counted->mark);
    if (op->path_length == 1 || op->path_length > QUOTA_PATH_MAX ||
        tree->position->quota_count >= QUOTAS_MAX || path_is_reserved(op->path, op->path_length))
        return ERROR_BAD_ARGUMENTS;
    enum error error = check_below(tree, op);
    if (error == ERROR_OK)
        error = tree_find(tree->transaction, op->path, op->path_length, &spot);
    if (error != ERROR_OK)
        return error;
    *quota = (struct quota){.path_length = op->path_length};
    memcpy(quota->path, op->path, op->path_length);
    tree->position->quota_count++;
    return count_some(tree, counted);
}

static enum error put(struct tree *tree, const struct op *op, bool exists, struct counted *counted,
                      struct op_result *result)
{
    enum error error = exists ? ERROR_OK : begin(tree, op, counted);

    counted->quota.max_nodes = op->quota.max_nodes;
    counted->quota.max_bytes = op->quota.max_bytes;
    result->flags |= exists ? 0 : RESULT_CREATED;
    return error != ERROR_OK ? error : write_row(tree, counted);
}

static enum error forget(struct tree *tree, const struct op *op)
{
    uint8_t key[TABLE_KEY_MAX];

    tree->position->quota_count--;
    return table_remove(tree->transaction, TABLE_ACCESS, quota_key(key, op->path, op->path_length));
}

enum error quota_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                         struct op_result *result)
{
    struct counted counted = {0};

    (void)stamp;
    enum error error = path_validate(op->path, op->path_length, tree->position->format, NULL);
    if (error != ERROR_OK)
        return error;
    error = quota_find(tree->transaction, op->path, op->path_length, &counted.quota, &counted.mark);
    bool exists = error == ERROR_OK && counted.quota.path_length == op->path_length;
    if (error == ERROR_OK && !exists && op->type == OP_QUOTA_PUT) {
        error = ERROR_BAD_ARGUMENTS; // inside another quota
    } else if (error != ERROR_OK && error != ERROR_MISSING) {
        // the lookup failed: return its error
    } else if (op->type == OP_QUOTA_PUT) {
        error = put(tree, op, exists, &counted, result);
    } else if (op->type == OP_QUOTA_DELETE) {
        error = exists ? forget(tree, op) : ERROR_NOT_FOUND;
    } else if (exists && counted.quota.counting) {
        error = count_some(tree, &counted);
        if (error == ERROR_OK)
            error = write_row(tree, &counted);
    } else {
        result->flags |= RESULT_NO_EFFECT;
        error = ERROR_OK;
    }
    buffer_deinit(&counted.mark);
    return error;
}
