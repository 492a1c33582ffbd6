// SPDX-License-Identifier: Apache-2.0
// Consistent reads, each in one LMDB read transaction. Transactions are kept and renewed, because
// beginning one takes a lock that all readers share.
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"
#include "storage/state/acl_rows.h"
#include "storage/state/due.h"
#include "storage/state/keys.h"
#include "storage/state/member_rows.h"
#include "storage/state/origins.h"
#include "storage/state/position.h"
#include "storage/view/view_internal.h"

enum {
    KEPT_BUFFER_BYTES = 64 << 10, // larger buffers are not kept with an idle view
    STEP_BYTES = 12,
    METER_STEPS = 128,
    METER_BYTES = 512, // cost about as much as one row
};

// ---- Open and close ----------------------------------------------------------------------------

static struct view *take_idle(struct state *state)
{
    pthread_mutex_lock(&state->lock);
    struct view *view = state->idle;
    if (view != NULL)
        state->idle = view->next;
    pthread_mutex_unlock(&state->lock);
    return view;
}

static void trim(struct buffer *buffer)
{
    if (buffer->capacity > KEPT_BUFFER_BYTES)
        buffer_deinit(buffer);
}

static void view_free(struct view *view)
{
    if (view->transaction.handle != NULL)
        transaction_end_read(&view->transaction);
    buffer_deinit(&view->data);
    buffer_deinit(&view->path);
    buffer_deinit(&view->levels);
    buffer_deinit(&view->changes);
    buffer_deinit(&view->change_path);
    buffer_deinit(&view->near_path);
    buffer_deinit(&view->near_steps);
    buffer_deinit(&view->prefix_path);
    buffer_deinit(&view->prefixes);
    free(view);
}

static void free_idle(struct state *state)
{
    struct view *view;

    while ((view = take_idle(state)) != NULL)
        view_free(view);
}

static void put_idle(struct view *view)
{
    struct state *state = view->state;

    pthread_mutex_lock(&state->lock);
    view->next = state->idle;
    state->idle = view;
    state->free_idle = free_idle;
    pthread_mutex_unlock(&state->lock);
}

static enum error read_position(struct view *view)
{
    struct reader reader;
    struct bytes value;

    enum error error = table_get(&view->transaction, TABLE_META, META_POSITION, &value);
    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_CORRUPT : error;
    reader_init(&reader, value.data, value.length);
    position_read(&reader, &view->position);
    return reader_done(&reader) ? ERROR_OK : ERROR_CORRUPT;
}

enum error view_open(struct state *state, struct view **view)
{
    struct view *opened = take_idle(state);
    enum error error;

    if (opened == NULL) {
        opened = memory_zalloc(sizeof *opened);
        opened->state = state;
        error = transaction_read(state->tables, &opened->transaction);
    } else {
        error = transaction_renew(&opened->transaction);
    }
    if (error == ERROR_OK)
        error = read_position(opened);
    if (error != ERROR_OK) {
        view_free(opened);
        return error;
    }
    view_read_for(opened, NULL);
    opened->meter = NULL;
    opened->lists_known = opened->met_list = false;
    buffer_clear(&opened->near_path);
    buffer_clear(&opened->near_steps);
    *view = opened;
    return ERROR_OK;
}

void view_close(struct view *view)
{
    transaction_reset(&view->transaction);
    trim(&view->data);
    trim(&view->path);
    trim(&view->levels);
    trim(&view->changes);
    trim(&view->change_path);
    trim(&view->near_path);
    trim(&view->near_steps);
    trim(&view->prefix_path);
    trim(&view->prefixes);
    put_idle(view);
}

const struct state_position *view_position(const struct view *view)
{
    return &view->position;
}

void view_set_meter(struct view *view, struct view_meter *meter)
{
    view->meter = meter;
}

// Asks before it counts, so a read of one large value is never interrupted.
enum error view_step(struct view *view, size_t bytes)
{
    struct view_meter *meter = view->meter;

    if (meter == NULL)
        return ERROR_OK;
    if (meter->steps >= METER_STEPS && !meter->stopped) {
        meter->steps = 0;
        meter->stopped = !meter->may_continue(meter);
    }
    meter->steps += 1 + bytes / METER_BYTES;
    return meter->stopped ? ERROR_OVERLOADED : ERROR_OK;
}

// ---- Access lists -------------------------------------------------------------------------------

static const struct principal unauthenticated;
static const struct principal node_itself = {.requester.kind = REQUESTER_ROOT};

void view_read_for(struct view *view, const struct principal *reader)
{
    view->reader = reader;
    buffer_clear(&view->prefixes);
}

void view_read_all(struct view *view)
{
    view_read_for(view, &node_itself);
}

bool view_has_met_list(const struct view *view)
{
    return view->met_list;
}

bool view_permits(struct view *view, struct acl acl, const char *path, size_t length,
                  uint32_t permissions)
{
    view->met_list |= acl.length > 0;
    return acl_permits(acl, view->reader != NULL ? view->reader : &unauthenticated, path, length,
                       permissions);
}

bool view_bypasses_lists(const struct view *view, const char *path, size_t length)
{
    return view->reader != NULL && principal_level(view->reader, path, length, NULL) == LEVEL_ADMIN;
}

// Like tree_find, but starts where the path diverges from the previous one. The znodes that one
// request reads or one command changes are close together, and can be 30,000 levels deep.
static enum error find_near(struct view *view, const char *path, size_t length, struct spot *spot)
{
    struct buffer *last = &view->near_path, *steps = &view->near_steps;
    uint64_t parent = NODE_ROOT_ID;
    size_t start = 1; // offset of the next name
    enum error error;

    if (length <= 1 || path[0] != '/')
        return tree_find(&view->transaction, path, length, spot);
    while (steps->length > 0 && start == 1) {
        const uint8_t *step = steps->data + steps->length - STEP_BYTES;
        size_t end = bytes_get_u32(step + 8);
        if (end < length && path[end] == '/' && memcmp(last->data, path, end) == 0) {
            parent = bytes_get_u64(step);
            start = end + 1;
        } else {
            steps->length -= STEP_BYTES;
        }
    }
    last->length = start - 1;
    buffer_append(last, path + start - 1, length - start + 1);
    for (;;) {
        const char *slash = memchr(path + start, '/', length - start);
        size_t end = slash != NULL ? (size_t)(slash - path) : length;
        error = tree_child(&view->transaction, parent, path + start, end - start, spot);
        if (error != ERROR_OK || slash == NULL)
            return error;
        parent = spot->node.id;
        buffer_u64(steps, parent);
        buffer_u32(steps, (uint32_t)end);
        start = end + 1;
    }
}

// ---- One znode ---------------------------------------------------------------------------------

enum error view_describe(struct view *view, const struct spot *spot, const char *path,
                         size_t length, bool with_data, struct znode *node)
{
    struct acl acl = {0};
    enum error error = view_step(view, length + (with_data ? spot->node.data_length : 0));

    if (error == ERROR_OK)
        error = acl_read(&view->transaction, spot->node.acl, &acl);
    *node = (struct znode){
        .kind = due_is_claimed(&spot->node) ? ZNODE_PERSISTENT : spot->node.kind,
        .lock_entry = (spot->node.flags & NODE_LOCK_ENTRY) != 0,
        .denied = !view_permits(view, acl, path, length, PERMISSION_READ),
        .list_was_set = list_was_set(spot->node.aversion),
    };
    if (error != ERROR_OK || node->denied)
        return error;
    node->stat = node_stat(&spot->node);
    node->ttl_ms = spot->node.kind == ZNODE_TTL ? spot->node.ttl_ms : 0;
    node->next_sequence = spot->node.creates;
    node->null_data = (spot->node.flags & NODE_NULL_DATA) != 0;
    node->acl = acl;
    node->administered = view_permits(view, acl, path, length, PERMISSION_ADMIN);
    return with_data ? tree_data(&view->transaction, spot, &view->data, &node->data) : ERROR_OK;
}

enum error view_nearest(struct view *view, const char *path, size_t length, uint64_t *pzxid)
{
    struct spot spot;
    size_t reached = 0;

    enum error error = tree_walk(&view->transaction, path, length, &spot, &reached);
    if (error == ERROR_NO_NODE && reached > 0)
        error = ERROR_OK;
    if (error == ERROR_OK)
        *pzxid = spot.node.pzxid;
    return error;
}

enum error view_get(struct view *view, const char *path, size_t length, bool with_data,
                    struct znode *node)
{
    struct spot spot;

    enum error error = view_step(view, length);
    if (error == ERROR_OK)
        error = find_near(view, path, length, &spot);
    if (error == ERROR_OK)
        error = view_describe(view, &spot, path, length, with_data, node);
    if (error != ERROR_OK || node->denied)
        return error != ERROR_OK ? error : ERROR_NO_AUTH;
    const char *slash = memrchr(path, '/', length);
    node->name = slash + 1;
    node->name_length = length - (size_t)(node->name - path);
    return ERROR_OK;
}

enum error view_acl(struct view *view, const char *path, size_t length, struct znode *node)
{
    struct spot spot;
    struct acl acl;

    enum error error = tree_find(&view->transaction, path, length, &spot);
    if (error == ERROR_OK)
        error = acl_read(&view->transaction, spot.node.acl, &acl);
    if (error != ERROR_OK)
        return error;
    *node = (struct znode){
        .stat = node_stat(&spot.node),
        .acl = acl,
        .administered = view_permits(view, acl, path, length, PERMISSION_ADMIN),
    };
    return view_permits(view, acl, path, length, PERMISSION_READ | PERMISSION_ADMIN)
               ? ERROR_OK
               : ERROR_NO_AUTH;
}

enum error view_permissions(struct view *view, const struct principal *principal, const char *path,
                            size_t length, uint32_t *permissions)
{
    struct spot spot;
    struct acl acl;

    enum error error = tree_find(&view->transaction, path, length, &spot);
    if (error == ERROR_OK)
        error = acl_read(&view->transaction, spot.node.acl, &acl);
    if (error != ERROR_OK)
        return error;
    bool admin = principal_level(principal, path, length, NULL) == LEVEL_ADMIN;
    *permissions = admin ? PERMISSIONS_ALL : acl_given(acl, principal);
    return ERROR_OK;
}

// ---- Children ----------------------------------------------------------------------------------

// A page of children.
struct page {
    const char *path; // of the parent
    size_t length;
    uint64_t parent;
    bool with_data;
    znode_visit visit;
    void *context;
};

// Builds the child's path only if the child has an access list, because nothing else needs it.
static enum error describe_child(struct view *view, const struct page *page,
                                 const struct children *child, struct znode *node)
{
    struct spot spot;

    enum error error = node_decode(child->row.key, child->row.value, &spot);
    if (error != ERROR_OK)
        return error;
    buffer_clear(&view->path);
    if (spot.node.acl != ACL_ALL) {
        buffer_append(&view->path, page->path, page->length > 1 ? page->length : 0);
        buffer_u8(&view->path, '/');
        buffer_append(&view->path, child->name, child->length);
    }
    error = view_describe(view, &spot, (const char *)view->path.data, view->path.length,
                          page->with_data, node);
    node->name = child->name;
    node->name_length = child->length;
    return error;
}

static enum error visit_children(struct view *view, const struct page *page, const char *after,
                                 size_t after_length, bool *more)
{
    struct children child;
    struct znode node;

    enum error error =
        children_after(&child, &view->transaction, page->parent, after, after_length);
    while (error == ERROR_OK) {
        error = describe_child(view, page, &child, &node);
        if (error != ERROR_OK)
            return error;
        if (!page->visit(page->context, &node)) {
            *more = true;
            return ERROR_OK;
        }
        error = children_next(&child);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error view_children(struct view *view, const char *path, size_t length, const char *after,
                         size_t after_length, bool with_data, znode_visit visit, void *context,
                         struct znode *parent, bool *more)
{
    struct page page = {
        .path = path, .length = length, .with_data = with_data, .visit = visit, .context = context};
    struct spot spot;

    *more = false;
    enum error error = find_near(view, path, length, &spot);
    if (error == ERROR_OK)
        error = view_describe(view, &spot, path, length, false, parent);
    if (error != ERROR_OK || parent->denied)
        return error != ERROR_OK ? error : ERROR_NO_AUTH;
    page.parent = spot.node.id;
    error = visit_children(view, &page, after, after != NULL ? after_length : 0, more);
    // Last, because the data of the children and of the parent share a buffer.
    return error != ERROR_OK ? error : view_get(view, path, length, with_data, parent);
}

// ---- Keys and rows -----------------------------------------------------------------------------

enum error view_key(struct view *view, const void *key, size_t length, struct hash128 *identity,
                    struct blob **result)
{
    struct kept_outcome outcome;

    enum error error =
        keys_find(&view->transaction, key, length, view->position.log_time_us, &outcome);
    if (error != ERROR_OK)
        return error;
    *identity = outcome.identity;
    *result = keys_replay(outcome.result);
    return ERROR_OK;
}

enum error view_ephemerals(struct view *view, uint64_t *count)
{
    return table_count(&view->transaction, TABLE_EPHEMERAL, count);
}

// Takes the lower of two overestimates. The sum of all rows includes old values and stored results,
// and pages include free space.
enum error view_tree_bytes(struct view *view, uint64_t *bytes)
{
    const struct state_position *position = view_position(view);
    uint64_t rows = position->data_bytes - position->history_bytes, nodes = 0, blobs = 0;
    enum error error = table_bytes(&view->transaction, TABLE_NODE, &nodes);

    if (error == ERROR_OK)
        error = table_bytes(&view->transaction, TABLE_BLOB, &blobs);
    *bytes = rows < nodes + blobs ? rows : nodes + blobs;
    return error;
}

enum error view_rows(struct view *view, row_visit visit, void *context)
{
    struct hash128 digest = {0};
    struct row row;

    for (enum table table = 0; table < TABLE_META; table++) {
        enum error error = table_first(&view->transaction, table, &row);
        while (error == ERROR_OK) {
            digest = hash128_add(digest, table_row_hash(table, row.key, row.value));
            error = visit(context, (uint8_t)table, row.key.data, row.key.length, row.value.data,
                          row.value.length);
            if (error != ERROR_OK)
                return error;
            error = table_next(&view->transaction, table, &row);
        }
        if (error != ERROR_MISSING)
            return error;
    }
    return hash128_equal(digest, view->position.digest) ? ERROR_OK : ERROR_CORRUPT;
}

enum error view_origin(struct view *view, uint16_t node, uint64_t boot, uint64_t *next)
{
    struct progress progress;
    enum error error = origin_read(&view->transaction, node, &progress);

    *next = error == ERROR_OK && progress.boot == boot ? progress.next : 0;
    return error;
}

enum error view_is_forgotten(struct view *view, const struct executed *later, bool *forgotten)
{
    enum error error = ERROR_OK;

    *forgotten = false;
    for (size_t i = 0; i < later->count && error == ERROR_OK; i++) {
        const struct executed_by *by = &later->by[i];
        struct progress here;
        error = origin_read(&view->transaction, by->node, &here);
        *forgotten |= here.boot > by->boot || (here.boot == by->boot && here.next > by->next);
    }
    return error;
}

enum error view_members(struct view *view, struct members *members)
{
    return member_rows_read(&view->transaction, &view->position, members);
}
