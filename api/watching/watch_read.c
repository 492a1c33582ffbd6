// SPDX-License-Identifier: Apache-2.0
// A snapshot is listed page by page, each from its own view. Before each page, the changes up to
// its zxid are read. Those to znodes already listed are written; the others show in later pages. So
// at the end, the client's copy is the state at the zxid of the last page.
#include "api/access/access.h"
#include "api/access/visible.h"
#include "api/watching/watch.h"

#include "api/reply.h"
#include "base/clock.h"
#include "storage/command/path.h"
#include "storage/view/changes.h"

enum {
    MANY_CHANGES = 1000, // a transaction with this many changes handled counts as long
    LONG_PIECE_BYTES = 512 << 10,
    SCARCE_PIECE_BYTES = 2 << 10, // piece size when memory is short; too small to be charged
    PASSED_MAX = 2000,            // hidden znodes skipped per piece
    SCANNED_MAX = 10000,          // changes visited per read; checked only between transactions
};

static bool is_full(const struct watch *watch)
{
    return watch->writer.into->length >= watch->piece_bytes;
}

// ---- Values -------------------------------------------------------------------------------------

// Returns whether the budget has room for `more` bytes. A piece stays in memory until its client
// has read it, and there may be thousands of clients. It is charged once it is complete
// (exchange_hold_stream).
static bool has_room(const struct watch *watch, size_t more)
{
    return budget_has_for_readers(&watch->service->frontend->budget,
                                  watch->writer.into->length + more);
}

// A piece that starts inside a transaction must first skip the changes already written, so a long
// transaction gets larger pieces. No test covers this, because it affects only the speed.
void watch_begin_piece(struct watch *watch)
{
    bool is_long = watch->written >= MANY_CHANGES;
    size_t wanted = is_long ? LONG_PIECE_BYTES : STREAM_PIECE_BYTES;
    size_t scarce = is_long ? STREAM_PIECE_BYTES : SCARCE_PIECE_BYTES;

    watch->piece_bytes = has_room(watch, wanted) ? wanted : scarce;
    watch->passed = 0;
}

// Writes the value, or "data_omitted" if memory is short. Checks again afterwards, because JSON can
// make a value six times as long.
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
    event_boolean(&watch->writer, "data_omitted", true);
}

// ---- Samples ------------------------------------------------------------------------------------

static void report_skipped(struct watch *watch, uint64_t zxid)
{
    struct sample *sample = &watch->sample;

    if (sample->skipped == 0)
        return;
    event_open(&watch->writer, "skipped", NULL, 0, zxid);
    event_number(&watch->writer, "count", sample->skipped);
    event_close(&watch->writer, false);
    sample->skipped = 0;
}

// Returns whether the sample allows `events` more events in this second. If not, counts them as
// skipped.
static bool take_sample(struct watch *watch, uint32_t events, uint64_t zxid)
{
    struct sample *sample = &watch->sample;

    if (sample->most == 0)
        return true;
    uint64_t now_ns = clock_monotonic_ns();
    if (now_ns - sample->begun_ns >= NS_PER_S) {
        report_skipped(watch, zxid);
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

static enum stream_step skip_to(struct watch *watch, const char *reason, uint64_t zxid)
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

// ---- Bookmarks, resets and failures -------------------------------------------------------------

// A node that has just found its leader passes a barrier before it knows that it is in contact.
bool watch_is_current(const struct watch *watch)
{
    const struct backend *backend = &watch->service->backend;

    if (!watch->confirmed)
        return backend->read_at_once(backend->context);
    return backend->in_contact(backend->context) ||
           (atomic_load(&watch->barrier_state) == BARRIER_PASSED &&
            clock_monotonic_ns() - watch->barrier_ended_ns < 2 * NS_PER_S);
}

void watch_bookmark(struct watch *watch)
{
    report_skipped(watch, watch->position);
    event_open(&watch->writer, "bookmark", NULL, 0, watch->position);
    denied_write(&watch->denied, &watch->writer.json);
    event_close(&watch->writer, true);
}

enum stream_step watch_fail(struct watch *watch, enum error error)
{
    event_problem(&watch->writer, error, &(struct problem){0}, watch->position, watch->request->id);
    return STREAM_END;
}

enum stream_step watch_reset(struct watch *watch, const char *reason, uint64_t zxid)
{
    if (watch->sample.most != 0)
        return skip_to(watch, reason, zxid);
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

// Resets a stream that has started.
static enum stream_step start_over(struct watch *watch, struct view *view, const char *reason)
{
    enum error error = watch_search_denied(watch, view);

    return error != ERROR_OK ? watch_fail(watch, error)
                             : watch_reset(watch, reason, view_position(view)->zxid);
}

// Ends a stream whose user has lost access. If the node's state may be old, the user may have
// access again, so there is no `problem`: the client reconnects, and a barrier decides.
static enum stream_step refuse(struct watch *watch, enum error error, const struct problem *problem)
{
    if (!problem_is_refusal(error) || watch_is_current(watch))
        event_problem(&watch->writer, error, problem, watch->position, watch->request->id);
    return STREAM_END;
}

// A stream that has started is reset when its user's rights change.
enum stream_step watch_with_view(struct watch *watch, watch_step read_step)
{
    const struct auth *auth = &watch->request->auth;
    uint32_t changes = auth->changes;
    enum stream_step step = STREAM_IDLE;
    struct problem problem = {0};
    struct live_view live;

    enum error error = live_acquire(service_live(watch->service), &live);
    if (error != ERROR_OK)
        return watch_fail(watch, error);
    struct view *view = live.view;
    error = access_renew(watch->request, view, &problem);
    bool changed = changes != auth->changes;
    if (error == ERROR_OK && watch->phase != WATCH_START && !changed)
        error = watch_check_lists(watch, view, &changed);
    if (error != ERROR_OK)
        step = refuse(watch, error, &problem);
    else if (watch->phase != WATCH_START && changed)
        step = start_over(watch, view, "access");
    else if (read_step != NULL)
        step = read_step(watch, view);
    live_release(service_live(watch->service), &live);
    return step;
}

// ---- Changes -----------------------------------------------------------------------------------

struct reading {
    struct watch *watch;
    struct view *view;
    uint32_t index;  // of the change within its zxid
    uint32_t looked; // changes visited
    bool full;       // stopped before the end
    bool missed;     // stopped at a change that a later access list hides
};

// Returns whether `path` is watched, visible to the user and, during a snapshot, already listed.
static bool needs_event(const struct watch *watch, const char *path, size_t length,
                        size_t hidden_length)
{
    const struct buffer *cursor = &watch->cursor;
    long root = filter_find(&watch->filter, path, length);

    if (root == FILTER_NONE ||
        !visible_change(&watch->request->auth.principal, watch->filter.paths[root].length, path,
                        length, hidden_length))
        return false;
    if (watch->phase == WATCH_FOLLOW)
        return true;
    if ((size_t)root != watch->root)
        return (size_t)root < watch->root;
    return cursor->length > 0 &&
           path_order(path, length, (const char *)cursor->data, cursor->length) <= 0;
}

// If the history has not stored a value, takes it from the znode, provided that it has not changed
// since.
static void write_left_out(struct reading *reading, const struct change *change)
{
    struct znode node;

    if (!change->data_lost &&
        view_get(reading->view, change->path, change->path_length, true, &node) == ERROR_OK &&
        node.stat.mzxid == change->zxid && node.stat.version == change->stat.version)
        write_value(reading->watch, node.data, node.stat.data_length, node.null_data);
    else
        event_boolean(&reading->watch->writer, "data_omitted", true);
}

static void count_event(struct watch *watch)
{
    watch->events++;
    counter_add(&watch->service->metrics.events, 1);
}

static void write_node(struct reading *reading, const struct change *change)
{
    struct watch *watch = reading->watch;

    event_open(&watch->writer, event_name(change->kind), change->path, change->path_length,
               change->zxid);
    event_origin(&watch->writer.json, change->time_ms, change->user, change->user_length);
    reply_write_stat(&watch->writer.json, &change->stat);
    count_event(watch);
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
    event_origin(&watch->writer.json, change->time_ms, change->user, change->user_length);
    reply_write_stat(&watch->writer.json, &change->parent);
    count_event(watch);
}

// Writes the znode's event, then the `children` event of its parent, which a recursive watch omits.
// Returns false, and writes nothing, if the piece is full.
static bool write_change(struct reading *reading, const struct change *change)
{
    struct watch *watch = reading->watch;
    size_t parent_length =
        change->path_length > 1 ? path_parent_length(change->path, change->path_length) : 0;
    bool node = needs_event(watch, change->path, change->path_length, change->hidden_length);
    bool parent = !watch->filter.recursive && change->kind != CHANGE_CHANGED &&
                  !change->parent_hidden && parent_length > 0 &&
                  needs_event(watch, change->path, parent_length, 0);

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

static bool is_missed(const struct watch *watch, const struct change *change)
{
    if (change->hidden_length == 0 || !needs_event(watch, change->path, change->path_length, 0))
        return false;
    long root = filter_find(&watch->filter, change->path, change->path_length);
    return watch_misses(watch, change, watch->filter.paths[root].length);
}

// Keeps watch->denied current. Of a denied znode, only the creation and the deletion count, because
// its parent shows them too.
static void note_hidden(const struct reading *reading, const struct change *change)
{
    struct watch *watch = reading->watch;
    const struct principal *principal = &watch->request->auth.principal;
    const char *path = change->path;
    size_t length = change->path_length;
    long root = filter_find(&watch->filter, path, length);

    if (root == FILTER_NONE || visible_change(principal, watch->filter.paths[root].length, path,
                                              length, change->hidden_length))
        return;
    bool readable = !change->hidden && access_level(watch->request, path, length) >= LEVEL_READ;
    if (readable || change->kind == CHANGE_CREATED)
        denied_note(&watch->denied, principal, reading->view, watch->filter.paths[root].length,
                    path, length);
    else if (change->kind == CHANGE_DELETED)
        denied_remove(&watch->denied, path, length);
    watch->mark.is_simple = false; // a stream that copies this reading would miss the change
}

// The last event of a zxid gets an ID, so an event stays open until the last change of its zxid is
// seen. Events during a snapshot get no ID. If the piece fills up within a zxid, the open event is
// not the last, because the change that did not fit has an event.
static bool visit(void *context, const struct change *change)
{
    struct reading *reading = context;
    struct watch *watch = reading->watch;

    if (change->zxid > watch->last)
        return false;
    reading->full = reading->looked++ >= SCANNED_MAX && reading->index == 0;
    if (reading->full)
        return false;
    if (reading->index++ < watch->written && change->zxid == watch->position + 1)
        return true;
    reading->missed = is_missed(watch, change);
    if (reading->missed)
        return false;
    if (change->hidden_length > 0 || change->kind != CHANGE_CHANGED)
        note_hidden(reading, change);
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
    return !change->last || change->zxid < watch->last;
}

// Writes the changes up to the view's zxid, but not beyond `watch->last`. Sets *full if it stopped
// early. Returns NO_AUTH if the client's copy needs a change that is hidden.
static enum error read_changes(struct watch *watch, struct view *view, bool *full)
{
    struct reading reading = {.watch = watch, .view = view};
    uint64_t end = view_position(view)->zxid;
    if (end > watch->last)
        end = watch->last;

    enum error error = view_changes(view, watch->position, visit, &reading);
    *full = reading.full;
    if (error == ERROR_OK && reading.missed)
        return ERROR_NO_AUTH;
    if (error == ERROR_OK && !reading.full && end > watch->position)
        watch->position = end;
    return error;
}

// ---- Snapshots ---------------------------------------------------------------------------------

static void write_snapshot(struct watch *watch, const struct znode *node)
{
    event_open(&watch->writer, "snapshot", node->name, node->name_length, watch->position);
    reply_write_stat(&watch->writer.json, &node->stat);
    if (watch->with_data) {
        write_value(watch, node->data, node->stat.data_length, node->null_data);
        reply_write_origin(&watch->writer.json, node);
    }
    event_close(&watch->writer, false);
}

static bool visit_node(void *context, const struct znode *node, bool denied)
{
    struct watch *watch = context;

    if (is_full(watch) || watch->passed >= PASSED_MAX)
        return false;
    if (denied) {
        watch->passed++;
        denied_add(&watch->denied, node->name, node->name_length);
    } else {
        write_snapshot(watch, node);
    }
    buffer_clear(&watch->cursor);
    buffer_append(&watch->cursor, node->name, node->name_length);
    return true;
}

static enum error list_tree(struct watch *watch, struct view *view, bool *more)
{
    const struct filter_path *root = &watch->filter.paths[watch->root];
    const struct visible_tree tree = {.principal = &watch->request->auth.principal,
                                      .top = root->path,
                                      .top_length = root->length,
                                      .depth = watch->filter.recursive ? UINT32_MAX : 0,
                                      .with_data = watch->with_data,
                                      .visit = visit_node,
                                      .context = watch};

    return visible_list(&tree, view, &watch->cursor, more);
}

// Lists as many znodes as fit into the piece. Sets *more if some are left.
static enum error list_page(struct watch *watch, struct view *view, bool *more)
{
    *more = false;
    while (watch->root < watch->filter.count) {
        enum error error = list_tree(watch, view, more);
        if (error != ERROR_OK && error != ERROR_NO_NODE)
            return error;
        if (*more)
            return ERROR_OK;
        watch->root++;
        buffer_clear(&watch->cursor);
    }
    return ERROR_OK;
}

// ---- Reading changes and snapshots -------------------------------------------------------------

// Writes changes, and during a snapshot the next page after them.
static enum stream_step read_on(struct watch *watch, struct view *view)
{
    bool listing = watch->phase == WATCH_SNAPSHOT;
    bool full = false;

    if (view_history_start(view) > watch->position)
        return start_over(watch, view, "history");
    enum error error = read_changes(watch, view, &full);
    if (error == ERROR_NO_AUTH)
        return start_over(watch, view, "access");
    if (error == ERROR_OK && !full && listing)
        error = list_page(watch, view, &full);
    if (error != ERROR_OK)
        return watch_fail(watch, error);
    watch->behind = full || listing;
    if (full && watch->writer.into->length == 0)
        event_comment(&watch->writer); // an empty piece would not let the worker yield
    if (!full && listing) {
        watch_bookmark(watch);
        watch->phase = WATCH_FOLLOW;
    }
    return watch->behind ? STREAM_MORE : STREAM_IDLE;
}

// Gets from the hub the next range of zxids with changes for this stream. Streams thereby skip the
// many unrelated changes in between.
static bool take_range(struct watch *watch)
{
    struct hub_range range;

    if (!hub_take(watch->service->frontend->hub, &watch->wait, &watch->position, &range))
        return false;
    watch->last = range.last;
    return true;
}

static enum stream_step read_and_share(struct watch *watch, struct view *view)
{
    enum stream_step step = read_on(watch, view);

    if (step == STREAM_IDLE)
        watch_share(watch, view);
    return step;
}

// The view is opened after the range is taken, so it contains the whole range.
enum stream_step watch_follow(struct watch *watch)
{
    enum stream_step step = STREAM_IDLE;

    while (step == STREAM_IDLE && (watch->behind || take_range(watch))) {
        if (watch_copy_shared(watch))
            continue;
        watch_mark(watch);
        step = watch_with_view(watch, read_and_share);
    }
    return step;
}

enum stream_step watch_snapshot(struct watch *watch)
{
    watch->last = UINT64_MAX;
    return watch_with_view(watch, read_on);
}
