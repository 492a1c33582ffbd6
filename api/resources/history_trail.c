// SPDX-License-Identifier: Apache-2.0
// Tries three histories in order: the recorded history of the subtree, the default history (from
// format 19 on), and with ?inexact the watch history. In the watch history, the old value of a
// change is the value that the znode's previous change wrote.
#include "api/resources/history_trail.h"

#include <stdlib.h>
#include <string.h>

#include "api/resources/history.h"
#include "api/visible.h"
#include "storage/state/path.h"

// The watch history stores paths in a shortened form, so its own size limit does not bound the
// trail.
enum { TRAIL_BYTES_MAX = 64 << 20 };
enum { FIRST_SPAN = 256, SPAN_FACTOR = 8 }; // zxids

struct scan {
    struct trail *trail;
    uint64_t from;  // read the changes after this zxid
    bool earlier;   // a change at or before ?time was seen
    uint64_t later; // zxid of the first change after ?time; 0: none
};

const char *trail_path(const struct trail *trail, const struct trail_step *step)
{
    return (const char *)trail->bytes.data + step->path;
}

void trail_deinit(struct trail *trail)
{
    buffer_deinit(&trail->bytes);
    buffer_deinit(&trail->storage);
}

// ---- Collecting changes -------------------------------------------------------------------------

static size_t store(struct trail *trail, const void *data, size_t length)
{
    buffer_append(&trail->bytes, data, length);
    return trail->bytes.length - length;
}

// Compares the time of a change with ?time, and returns whether the change is in the subtree.
static bool note_change(struct scan *scan, uint64_t zxid, uint64_t time_ms, const char *path,
                        size_t length)
{
    const struct request *request = scan->trail->request;

    if (scan->later == 0 && time_ms > (uint64_t)request->query.value[QUERY_TIME])
        scan->later = zxid;
    scan->earlier |= scan->later == 0;
    return path_is_within(path, length, request_path(request), request->path_length);
}

static bool add_step(struct trail *trail, struct trail_step *step, const char *path, size_t length)
{
    step->path = store(trail, path, length);
    step->path_length = length;
    buffer_append(&trail->storage, step, sizeof *step);
    return trail->bytes.length <= TRAIL_BYTES_MAX;
}

static bool take_kept(void *context, const struct past_change *change)
{
    struct scan *scan = context;
    struct trail_step step = {.zxid = change->zxid,
                              .time_ms = change->time_ms,
                              .index = change->index,
                              .kind = change->kind,
                              .expires = change->before.kind != ZNODE_PERSISTENT};

    return !note_change(scan, change->zxid, change->time_ms, change->path, change->path_length) ||
           add_step(scan->trail, &step, change->path, change->path_length);
}

static bool take_watched(void *context, const struct change *change)
{
    struct scan *scan = context;
    struct trail *trail = scan->trail;
    const struct stat_fields *stat = &change->stat;

    if (!note_change(scan, change->zxid, change->time_ms, change->path, change->path_length) ||
        history_is_ephemeral(trail->view, change))
        return true;
    struct trail_step step = {
        .zxid = change->zxid,
        .time_ms = change->time_ms,
        .index = (uint32_t)(trail->storage.length / sizeof step),
        .kind = change->kind,
        // A guess: an empty znode that is deleted some time after its last child was probably the
        // container of an unused lock.
        .expires = change->kind == CHANGE_DELETED && stat->data_length == 0 &&
                   stat->cversion != 0 && stat->pzxid != change->zxid,
        .hidden = change->hidden,
        .acl = store(trail, change->acl.data, change->acl.length),
        .acl_length = change->acl.length,
        .written = {.known = change->kind != CHANGE_DELETED && !change->data_left_out,
                    .hidden = change->hidden,
                    .null = change->null_data,
                    .length = (uint32_t)change->data_length},
        .before.next_sequence = (int32_t)(((uint32_t)stat->cversion + stat->num_children) / 2)};
    step.written.data = store(trail, change->data, change->data_length);
    return add_step(trail, &step, change->path, change->path_length);
}

static int compare_paths(const struct trail *trail, const struct trail_step *a,
                         const struct trail_step *b)
{
    return path_order(trail_path(trail, a), a->path_length, trail_path(trail, b), b->path_length);
}

static int compare(const void *a, const void *b, void *context)
{
    const struct trail_step *first = a, *second = b;
    int order = compare_paths(context, first, second);

    if (order != 0)
        return order;
    if (first->zxid != second->zxid)
        return first->zxid < second->zxid ? -1 : 1;
    return (first->index > second->index) - (first->index < second->index);
}

// Sorts the steps by path, then by zxid. With the watch history, each step's old value is the one
// that the znode's previous step wrote.
static void sort_steps(struct trail *trail)
{
    struct trail_step *steps = trail->steps = (struct trail_step *)(void *)trail->storage.data;

    trail->count = trail->storage.length / sizeof *steps;
    if (trail->count > 0)
        qsort_r(steps, trail->count, sizeof *steps, compare, trail);
    for (size_t i = 1; i < trail->count && trail->history == 0; i++) {
        int32_t next_sequence = steps[i].before.next_sequence;
        if (compare_paths(trail, &steps[i - 1], &steps[i]) == 0)
            steps[i].before = steps[i - 1].written;
        steps[i].before.next_sequence = next_sequence;
    }
}

static enum error collect(struct scan *scan)
{
    struct trail *trail = scan->trail;

    buffer_clear(&trail->bytes);
    buffer_clear(&trail->storage);
    enum error error =
        trail->history != 0
            ? view_past_changes(trail->view, trail->history, scan->from, take_kept, scan)
            : view_changes(trail->view, scan->from, take_watched, scan);
    if (error == ERROR_OK && trail->bytes.length > TRAIL_BYTES_MAX)
        return ERROR_TOO_MANY_NODES;
    sort_steps(trail);
    return error;
}

// ---- Old values ---------------------------------------------------------------------------------

enum error trail_before(const struct trail *trail, const struct trail_step *step,
                        struct znode *before)
{
    const struct trail_value *value = &step->before;
    struct past_change change = {
        .hidden = step->hidden || value->hidden,
        .erased = !value->known,
        .before = {.stat.data_length = value->length,
                   .next_sequence = value->next_sequence,
                   .null_data = value->null,
                   .acl = {trail->bytes.data + step->acl, step->acl_length},
                   .data = trail->bytes.data + value->data}};
    enum error error = ERROR_OK;

    if (trail->history != 0)
        error = view_past_change(trail->view, trail->history, step->zxid, step->index, &change);
    *before = change.before;
    if (error == ERROR_OK && change.hidden)
        return ERROR_NO_AUTH;
    return error == ERROR_OK && change.erased ? ERROR_HISTORY_GONE : error;
}

bool trail_same_value(const struct znode *now, const struct znode *then)
{
    return now->null_data == then->null_data && now->stat.data_length == then->stat.data_length &&
           (now->stat.data_length == 0 ||
            memcmp(now->data, then->data, now->stat.data_length) == 0);
}

bool trail_expires(const struct trail *trail, const struct trail_step *step)
{
    struct znode now;

    return step->expires || (view_get(trail->view, trail_path(trail, step), step->path_length,
                                      false, &now) == ERROR_OK &&
                             now.kind != ZNODE_PERSISTENT && now.stat.czxid <= step->zxid);
}

// ---- The moment ---------------------------------------------------------------------------------

// Returns whether the step is worth undoing with ?last. Locks and znodes with a TTL come and go all
// the time, and tools often rewrite the same value, so those steps are not. If in doubt it returns
// true, so that the plan reports the error.
static bool matters(const struct trail *trail, const struct trail_step *step)
{
    struct znode now, before;

    if (step->path_length != trail->request->path_length && trail_expires(trail, step))
        return false;
    enum error error =
        view_get(trail->view, trail_path(trail, step), step->path_length, true, &now);
    if (step->kind == CHANGE_CREATED)
        return error == ERROR_OK ? now.stat.num_children == 0 : error != ERROR_NO_NODE;
    return error != ERROR_OK || trail_before(trail, step, &before) != ERROR_OK ||
           !trail_same_value(&now, &before);
}

// Returns the zxid of the last step that matters, or 0 if there is none.
static uint64_t find_last(const struct trail *trail)
{
    uint64_t last = 0;

    for (size_t i = trail->count; i > 0; i--) {
        if (trail->steps[i - 1].zxid > last && matters(trail, &trail->steps[i - 1]))
            last = trail->steps[i - 1].zxid;
    }
    return last;
}

// Sets trail->at. Returns whether the scanned range goes back that far.
static bool find_moment(const struct scan *scan)
{
    struct trail *trail = scan->trail;
    const struct query *query = &trail->request->query;

    if (query_has(query, QUERY_TIME)) {
        trail->at = scan->later != 0 ? scan->later - 1 : view_position(trail->view)->zxid;
        return scan->earlier || scan->from == 0;
    }
    if (query_has(query, QUERY_AT)) {
        trail->at = (uint64_t)query->value[QUERY_AT];
        return true;
    }
    uint64_t last = find_last(trail);
    trail->at = last - 1;
    return last != 0;
}

// Scans growing ranges backwards, because most mistakes are recent. The watch history is read
// whole, because an old value can be anywhere in it. Returns MISSING if the history does not go
// back to the moment.
static enum error try_history(struct trail *trail, const struct kept_history *history)
{
    const struct query *query = &trail->request->query;
    uint64_t newest = view_position(trail->view)->zxid, at = (uint64_t)query->value[QUERY_AT];
    bool named = query_has(query, QUERY_AT);

    if (named && at < history->from)
        return ERROR_MISSING;
    trail->history = history->id;
    for (uint64_t span = FIRST_SPAN;; span *= SPAN_FACTOR) {
        struct scan scan = {.trail = trail, .from = history->from};
        if (history->id != 0 && (named || newest - history->from > span))
            scan.from = named ? at : newest - span;
        enum error error = collect(&scan);
        if (error != ERROR_OK || find_moment(&scan))
            return error;
        if (scan.from == history->from)
            return ERROR_MISSING;
    }
}

static enum error try_histories(struct trail *trail)
{
    const struct request *request = trail->request;
    struct kept_history history;

    enum error error =
        view_past_of(trail->view, request_path(request), request->path_length, &history);
    if (error == ERROR_OK)
        error = try_history(trail, &history);
    if (error == ERROR_MISSING && (error = view_default_past(trail->view, &history)) == ERROR_OK)
        error = try_history(trail, &history);
    if (error == ERROR_MISSING && request->query.value[QUERY_INEXACT])
        error = try_history(trail, &(struct kept_history){.from = view_history_start(trail->view)});
    return error;
}

static void keep_first_steps(struct trail *trail)
{
    struct trail_step *steps = trail->steps;
    size_t kept = 0;

    for (size_t i = 0; i < trail->count; i++) {
        if (steps[i].zxid <= trail->at)
            continue;
        if (kept == 0 || compare_paths(trail, &steps[kept - 1], &steps[i]) != 0)
            steps[kept++] = steps[i];
        steps[kept - 1].latest = steps[i].zxid;
    }
    trail->count = kept;
}

static enum error explain_missing(const struct request *request, struct problem *problem)
{
    const struct query *query = &request->query;

    return problem_set(
        problem, ERROR_HISTORY_GONE, "the history of %.300s %s%s", request_path(request),
        query->value[QUERY_LAST] ? "has no change to undo" : "does not go back that far",
        query->value[QUERY_INEXACT] ? ""
                                    : "; add \"inexact\" to search the history of watches too");
}

enum error trail_read(struct trail *trail, const struct request *request, struct view *view,
                      struct problem *problem)
{
    const char *path = request_path(request);

    *trail = (struct trail){.request = request, .view = view};
    enum error error = try_histories(trail);
    if (error == ERROR_MISSING)
        return explain_missing(request, problem);
    if (error == ERROR_TOO_MANY_NODES)
        return problem_set(problem, error,
                           "the history of %.300s is too large; undo its subtrees one by one",
                           path);
    if (error == ERROR_OK)
        error = history_check_at(request, view, trail->at, problem);
    keep_first_steps(trail);
    return error;
}
