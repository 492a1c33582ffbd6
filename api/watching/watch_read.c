// SPDX-License-Identifier: Apache-2.0
// A snapshot is listed page by page, each from a view of its own. Before a page come the changes up to
// its zxid: those of znodes that were listed before are written, the others are already in what will
// be listed. So at the end the reader's picture is the state at the last page's zxid.
#include "api/watching/watch.h"

#include "api/access.h"
#include "api/reply.h"
#include "api/visible.h"
#include "base/clock.h"
#include "storage/state/history.h"
#include "storage/state/path.h"

enum {
    MANY_CHANGES = 1000, // of one transaction that were written: it is a long one
    LONG_PIECE_BYTES = 512 << 10,
    SCARCE_PIECE_BYTES = 2 << 10, // where there is no memory for more: not worth counting
    PASSED_MAX = 2000,            // znodes that nothing is written of, in one piece
    LOOKED_MAX = 10000,           // changes, likewise, but for those of one transaction
};

static bool is_full(const struct watch *watch)
{
    return watch->writer.into->length >= watch->piece_bytes;
}

// ---- Values --------------------------------------------------------------------------------------

// A piece stays in memory until its reader has taken it, and there may be thousands of readers. It is counted
// once it is made (http_stream.c).
static bool has_room(const struct watch *watch, size_t more)
{
    return budget_has_for_readers(&watch->service->lobby->budget,
                                  watch->writer.into->length + more);
}

// In the middle of a transaction all that was written of it is passed over again first, so the pieces of a
// long one are larger.
// No test: only the speed depends on it.
void watch_begin_piece(struct watch *watch)
{
    bool is_long = watch->written >= MANY_CHANGES;
    size_t wanted = is_long ? LONG_PIECE_BYTES : STREAM_PIECE_BYTES;
    size_t scarce = is_long ? STREAM_PIECE_BYTES : SCARCE_PIECE_BYTES;

    watch->piece_bytes = has_room(watch, wanted) ? wanted : scarce;
    watch->passed = 0;
}

// As JSON a value can be six times as long as it is.
static void write_value(struct watch *watch, const uint8_t *data, size_t length, bool null_data)
{
    const struct event_writer before = watch->writer;
    size_t written = before.into->length;

    if (has_room(watch, length)) {
        event_data(&watch->writer, data, length, null_data);
        if (has_room(watch, 0))
            return;
        before.into->length = written;
        watch->writer = before;
    }
    event_data_omitted(&watch->writer);
}

// ---- Samples -------------------------------------------------------------------------------------

static const uint64_t second_ns = 1000000000;

static void tell_skipped(struct watch *watch, uint64_t zxid)
{
    struct sample *sample = &watch->sample;

    if (sample->skipped == 0)
        return;
    event_open(&watch->writer, "skipped", NULL, 0, zxid);
    event_number(&watch->writer, "count", sample->skipped);
    event_close(&watch->writer, false);
    sample->skipped = 0;
}

// Whether so many events may be written now; else they are counted.
static bool take_sample(struct watch *watch, uint32_t events, uint64_t zxid)
{
    struct sample *sample = &watch->sample;

    if (sample->most == 0)
        return true;
    uint64_t now_ns = clock_monotonic_ns();
    if (now_ns - sample->begun_ns >= second_ns) {
        tell_skipped(watch, zxid);
        sample->begun_ns = now_ns;
        sample->written = 0;
    }
    if (sample->written >= sample->most) {
        sample->skipped += events;
        return false;
    }
    sample->written += events;
    return true;
}

static enum stream_step pass_over(struct watch *watch, const char *reason, uint64_t zxid)
{
    event_open(&watch->writer, "skipped", NULL, 0, zxid);
    event_text(&watch->writer, "reason", reason);
    event_close(&watch->writer, false);
    watch->sample.skipped = 0;
    watch->phase = WATCH_FOLLOW;
    watch->position = zxid;
    watch->written = 0;
    watch->behind = false;
    watch_bookmark(watch);
    return STREAM_MORE;
}

// ---- Where the reader is -------------------------------------------------------------------------

void watch_bookmark(struct watch *watch)
{
    tell_skipped(watch, watch->position);
    event_open(&watch->writer, "bookmark", NULL, 0, watch->position);
    event_close(&watch->writer, true);
}

enum stream_step watch_fail(struct watch *watch, enum error error, const char *detail)
{
    event_problem(&watch->writer, error, detail != NULL ? detail : error_entry(error)->title,
                  watch->position, watch->request->id);
    return STREAM_END;
}

enum stream_step watch_reset(struct watch *watch, const char *reason, uint64_t zxid)
{
    if (watch->sample.most != 0)
        return pass_over(watch, reason, zxid);
    event_open(&watch->writer, "reset", NULL, 0, zxid);
    event_text(&watch->writer, "reason", reason);
    counter_add(&watch->service->metrics.resets, 1);
    event_close(&watch->writer, false);
    watch->phase = WATCH_SNAPSHOT;
    watch->position = zxid;
    watch->written = 0;
    watch->root = 0;
    buffer_clear(&watch->cursor);
    return STREAM_MORE;
}

// A stream that has begun starts again when its user may see other things than before.
enum stream_step watch_look(struct watch *watch, watch_step look)
{
    const struct asker *asker = &watch->request->asker;
    uint32_t changes = asker->changes;
    enum stream_step step = STREAM_IDLE;
    struct problem problem = {0};
    struct live_view live;

    enum error error = live_acquire(watch->service->live, &live);
    if (error != ERROR_OK)
        return watch_fail(watch, error, NULL);
    struct view *view = live.view;
    error = access_renew(watch->request, view, &problem);
    if (error != ERROR_OK)
        step = watch_fail(watch, error, problem.detail[0] != '\0' ? problem.detail : NULL);
    else if (watch->phase != WATCH_START && changes != asker->changes)
        step = watch_reset(watch, "access", view_position(view)->zxid);
    else if (look != NULL)
        step = look(watch, view);
    live_release(watch->service->live, &live);
    return step;
}

// ---- Changes -----------------------------------------------------------------------------------

struct reading {
    struct watch *watch;
    struct view *view;
    uint32_t index;  // of the change within its zxid
    uint32_t looked; // changes
    bool full;       // stopped before the end
};

// Whether the path is watched, may be seen and, during a snapshot, was listed already.
static bool is_due(const struct watch *watch, const char *path, size_t length)
{
    const struct buffer *cursor = &watch->cursor;
    long root = filter_find(&watch->filter, path, length);

    if (root == FILTER_NONE || visible_is_hidden(&watch->request->asker.principal,
                                                 watch->filter.paths[root].length, path, length))
        return false;
    if (watch->phase == WATCH_FOLLOW)
        return true;
    if ((size_t)root != watch->root)
        return (size_t)root < watch->root;
    return cursor->length > 0 &&
           path_order(path, length, (const char *)cursor->data, cursor->length) <= 0;
}

// A value that the history left out is the node's, as long as nobody has written another.
static void write_left_out(struct reading *reading, const struct change *change)
{
    struct znode node;

    if (!change->data_lost &&
        view_get(reading->view, change->path, change->path_length, true, &node) == ERROR_OK &&
        node.stat.mzxid == change->zxid && node.stat.version == change->stat.version)
        write_value(reading->watch, node.data, node.stat.data_length, node.null_data);
    else
        event_data_omitted(&reading->watch->writer);
}

static void write_node(struct reading *reading, const struct change *change)
{
    struct watch *watch = reading->watch;

    event_open(&watch->writer, event_name(change->kind), change->path, change->path_length,
               change->zxid);
    event_origin(&watch->writer, change);
    event_stat(&watch->writer, &change->stat);
    counter_add(&watch->service->metrics.events, 1);
    if (!watch->with_data || change->kind == CHANGE_DELETED)
        return;
    if (change->data_left_out)
        write_left_out(reading, change);
    else
        write_value(watch, change->data, change->data_length, change->null_data);
}

static void write_children(struct watch *watch, const struct change *change, size_t parent_length)
{
    event_open(&watch->writer, "children", change->path, parent_length, change->zxid);
    event_origin(&watch->writer, change);
    event_stat(&watch->writer, &change->parent);
    counter_add(&watch->service->metrics.events, 1);
}

// The znode first, then its parent's children. A recursive watch has no children events.
static bool write_change(struct reading *reading, const struct change *change)
{
    struct watch *watch = reading->watch;
    size_t parent_length =
        change->path_length > 1 ? path_parent_length(change->path, change->path_length) : 0;
    bool node = !change->hidden && is_due(watch, change->path, change->path_length);
    bool parent = !watch->filter.recursive && change->kind != CHANGE_CHANGED &&
                  !change->parent_hidden && parent_length > 0 &&
                  is_due(watch, change->path, parent_length);

    if ((node || parent) && is_full(watch))
        return false;
    if ((node || parent) && !take_sample(watch, (uint32_t)node + parent, change->zxid))
        return true;
    if (node)
        write_node(reading, change);
    if (parent)
        write_children(watch, change, parent_length);
    return true;
}

// An id stands on the last event of a zxid, which is known when its last change was seen. During a
// snapshot there are none. When the piece is full in the middle of a zxid, what follows has an event.
static bool visit(void *context, const struct change *change)
{
    struct reading *reading = context;
    struct watch *watch = reading->watch;

    if (change->zxid > watch->last)
        return false;
    reading->full = reading->looked++ >= LOOKED_MAX && reading->index == 0;
    if (reading->full)
        return false;
    if (reading->index++ < watch->written && change->zxid == watch->position + 1)
        return true;
    if (!write_change(reading, change)) {
        event_close(&watch->writer, false);
        watch->position = change->zxid - 1;
        watch->written = reading->index - 1;
        reading->full = true;
        return false;
    }
    if (change->last) {
        event_close(&watch->writer, watch->phase == WATCH_FOLLOW);
        watch->position = change->zxid;
        watch->written = reading->index = 0;
    }
    return true;
}

// Writes the changes up to the view's zxid, or to the last that matters. *full: there are more.
static enum error read_changes(struct watch *watch, struct view *view, bool *full)
{
    struct reading reading = {.watch = watch, .view = view};
    uint64_t end = view_position(view)->zxid;
    if (end > watch->last)
        end = watch->last;

    enum error error = view_changes(view, watch->position, visit, &reading);
    *full = reading.full;
    if (error == ERROR_OK && !reading.full && end > watch->position)
        watch->position = end;
    return error;
}

// ---- Snapshots ---------------------------------------------------------------------------------

static void move_cursor(struct watch *watch, const char *path, size_t length)
{
    buffer_clear(&watch->cursor);
    buffer_append(&watch->cursor, path, length);
}

static void write_snapshot(struct watch *watch, const char *path, size_t length,
                           const struct znode *node)
{
    event_open(&watch->writer, "snapshot", path, length, watch->position);
    event_stat(&watch->writer, &node->stat);
    if (watch->with_data) {
        write_value(watch, node->data, node->stat.data_length, node->null_data);
        reply_write_origin(&watch->writer.json, node);
    }
    event_close(&watch->writer, false);
    move_cursor(watch, path, length);
}

static bool visit_node(void *context, const struct znode *node, bool denied)
{
    struct watch *watch = context;

    if (is_full(watch) || watch->passed >= PASSED_MAX)
        return false;
    if (denied) {
        watch->passed++;
        move_cursor(watch, node->name, node->name_length);
    } else {
        write_snapshot(watch, node->name, node->name_length, node);
    }
    return true;
}

static enum error list_tree(struct watch *watch, struct view *view, bool *more)
{
    const struct filter_path *root = &watch->filter.paths[watch->root];
    const struct visible_tree tree = {.principal = &watch->request->asker.principal,
                                      .top = root->path,
                                      .top_length = root->length,
                                      .depth = UINT32_MAX,
                                      .with_data = watch->with_data,
                                      .visit = visit_node,
                                      .context = watch};

    return visible_list(&tree, view, &watch->cursor, more);
}

static enum error list_node(struct watch *watch, struct view *view, bool *more)
{
    const struct filter_path *root = &watch->filter.paths[watch->root];
    struct znode node;

    *more = is_full(watch);
    if (*more)
        return ERROR_OK;
    enum error error = view_get(view, root->path, root->length, watch->with_data, &node);
    if (error == ERROR_OK)
        write_snapshot(watch, root->path, root->length, &node);
    return error;
}

// Lists what fits; *more tells that something is left.
static enum error list_page(struct watch *watch, struct view *view, bool *more)
{
    *more = false;
    while (watch->root < watch->filter.count) {
        enum error error =
            watch->filter.recursive ? list_tree(watch, view, more) : list_node(watch, view, more);
        if (error != ERROR_OK && error != ERROR_NO_NODE && error != ERROR_NO_AUTH)
            return error;
        if (*more)
            return ERROR_OK;
        watch->root++;
        buffer_clear(&watch->cursor);
    }
    return ERROR_OK;
}

// ---- Both --------------------------------------------------------------------------------------

// Writes changes, and during a snapshot the next page after them.
static enum stream_step read_on(struct watch *watch, struct view *view)
{
    bool listing = watch->phase == WATCH_SNAPSHOT;
    bool full = false;

    if (view_history_start(view) > watch->position)
        return watch_reset(watch, "history", view_position(view)->zxid);
    enum error error = read_changes(watch, view, &full);
    if (error == ERROR_OK && !full && listing)
        error = list_page(watch, view, &full);
    if (error != ERROR_OK)
        return watch_fail(watch, error, NULL);
    watch->behind = full || listing;
    if (full && watch->writer.into->length == 0)
        event_comment(&watch->writer); // after an empty piece the next one follows in the same turn
    if (!full && listing) {
        watch_bookmark(watch);
        watch->phase = WATCH_FOLLOW;
    }
    return watch->behind ? STREAM_MORE : STREAM_IDLE;
}

// Between two changes that concern a stream there can be many that do not, and many streams: none of
// them reads what is between.
static bool take_range(struct watch *watch)
{
    struct hub_range range;

    if (!hub_take(watch->service->lobby->hub, &watch->wait, &watch->position, &range))
        return false;
    watch->last = range.last;
    return true;
}

// The view comes after the range, so it has all of it.
enum stream_step watch_follow(struct watch *watch)
{
    enum stream_step step = STREAM_IDLE;

    while (step == STREAM_IDLE && (watch->behind || take_range(watch)))
        step = watch_look(watch, read_on);
    return step;
}

enum stream_step watch_snapshot(struct watch *watch)
{
    watch->last = UINT64_MAX;
    return watch_look(watch, read_on);
}
