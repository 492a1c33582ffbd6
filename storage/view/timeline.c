// SPDX-License-Identifier: Apache-2.0
// Finds the histories of a subtree, and chooses among them.
#include "storage/view/timeline.h"

#include <string.h>

#include "storage/state/gaps.h"
#include "storage/state/past.h"
#include "storage/view/changes.h"
#include "storage/view/view_internal.h"

// ---- The list ----------------------------------------------------------------------------------

static void add_kept(struct timeline *timeline, const struct past_line *line,
                     enum history_kind kind, const char *path, size_t length)
{
    struct history_info *history = &timeline->histories[timeline->count++];
    uint64_t gap = gaps_overlapping(&line->gaps, path, length);

    *history = (struct history_info){.id = line->id,
                                     .from = gap > line->from ? gap : line->from,
                                     .bytes = line->bytes,
                                     .kind = kind,
                                     .start = line->from};
    buffer_append(&history->top, line->path.data, line->path.length);
    buffer_append(&history->gaps, line->gaps.data, line->gaps.length);
}

static void add_watched(struct timeline *timeline)
{
    struct history_info *history = &timeline->histories[timeline->count++];

    *history = history_watched(timeline->view);
    history->start = history->from;
}

// Returns 0 if the chosen history has nothing of the subtree.
static enum history_kind kind_of(const struct past_line *line, const char *path, size_t length)
{
    const char *top = (const char *)line->path.data;

    if (path_is_within(path, length, top, line->path.length))
        return HISTORY_CHOSEN;
    return path_is_within(top, line->path.length, path, length) ? HISTORY_BELOW : 0;
}

enum error timeline_open(struct timeline *timeline, struct view *view, const char *path,
                         size_t length, const enum history_kind *order)
{
    struct past_lines lines = {0};

    *timeline = (struct timeline){.view = view};
    enum error error = past_read_lines(&view->transaction, &lines);
    for (; error == ERROR_OK && *order != 0; order++) {
        if (*order == HISTORY_WATCHED)
            add_watched(timeline);
        if (*order == HISTORY_DEFAULT && lines.all.id != 0)
            add_kept(timeline, &lines.all, HISTORY_DEFAULT, path, length);
        for (size_t i = 0; i < lines.count; i++) {
            if (kind_of(&lines.line[i], path, length) == *order)
                add_kept(timeline, &lines.line[i], *order, path, length);
        }
    }
    past_deinit(&lines);
    return error;
}

void timeline_deinit(struct timeline *timeline)
{
    for (size_t i = 0; i < timeline->count; i++) {
        buffer_deinit(&timeline->histories[i].top);
        buffer_deinit(&timeline->histories[i].gaps);
    }
    timeline->count = 0;
}

// ---- How far back it goes ----------------------------------------------------------------------

const struct history_info *timeline_reaching(const struct timeline *timeline, uint64_t zxid)
{
    for (size_t i = 0; i < timeline->count; i++) {
        const struct history_info *history = &timeline->histories[i];
        if (history->kind != HISTORY_BELOW && history->from < zxid)
            return history;
    }
    return NULL;
}

uint64_t timeline_from(const struct timeline *timeline)
{
    uint64_t from = UINT64_MAX;

    for (size_t i = 0; i < timeline->count; i++) {
        const struct history_info *history = &timeline->histories[i];
        if (history->kind != HISTORY_BELOW && history->from < from)
            from = history->from;
    }
    return from;
}

enum error timeline_since(const struct timeline *timeline, uint64_t time_ms, uint64_t *position)
{
    enum error error = ERROR_OK;

    *position = 0;
    for (size_t i = 0; i < timeline->count && time_ms > 0 && error == ERROR_OK; i++) {
        uint64_t found = 0;
        bool complete = false;
        error = history_since(timeline->view, &timeline->histories[i], time_ms, &found, &complete);
        if (complete && found > *position)
            *position = found;
    }
    return error;
}

// ---- Reading a range ---------------------------------------------------------------------------

static bool is_in_gap(const struct history_info *history, const struct history_change *change)
{
    return change->zxid <= gaps_covering(&history->gaps, change->path, change->path_length);
}

struct range {
    const struct history_info *history;
    history_visit visit;
    void *context;
    uint64_t until;
    bool stopped; // by the visitor
};

static bool visit_in_range(void *context, const struct history_change *change)
{
    struct range *range = context;

    if (change->zxid > range->until)
        return false;
    if (is_in_gap(range->history, change))
        return true;
    range->stopped = !range->visit(range->context, change);
    return !range->stopped;
}

enum error timeline_read(const struct timeline *timeline, uint64_t after, uint64_t until,
                         history_visit visit, void *context)
{
    struct range range = {.visit = visit, .context = context};
    enum error error = ERROR_OK;

    for (size_t i = 0; i < timeline->count && error == ERROR_OK && !range.stopped; i++) {
        const struct history_info *history = &timeline->histories[i];
        uint64_t start = after > history->start ? after : history->start;
        range.history = history;
        range.until = until;
        // Skip an empty range: scanning it would read the next transaction, which can be large.
        if (history->kind == HISTORY_WATCHED && start < until)
            error = view_last_change(timeline->view, until, &range.until);
        if (error == ERROR_OK && start < range.until)
            error = history_read(timeline->view, history->id, start, visit_in_range, &range);
        if (history->kind == HISTORY_DEFAULT && history->from < until)
            until = history->from;
    }
    return error;
}

bool timeline_repeats(const struct timeline *timeline, const struct history_change *change)
{
    for (size_t i = 0; i < timeline->count && timeline->histories[i].id != change->history; i++) {
        const struct history_info *history = &timeline->histories[i];
        if (change->zxid > history->start && !is_in_gap(history, change) &&
            (history->kind == HISTORY_WATCHED ||
             path_is_within(change->path, change->path_length, (const char *)history->top.data,
                            history->top.length)))
            return true;
    }
    return false;
}

// ---- Commands that are too large ---------------------------------------------------------------

// Returns the common ancestor of the paths that a command changes, or NULL if it changes none.
static const char *top_of(struct command command, size_t *length)
{
    const char *top = NULL;
    struct op op;

    for (uint32_t i = 0; i < command.op_count; i++) {
        command_next_op(&command, &op);
        if (op.type == OP_CHECK || op.type == OP_MARK_UNFINISHED || op.type == OP_MARK_FINISHED)
            continue;
        if ((op.flags & OP_SEQUENTIAL) != 0)
            op.path_length = path_parent_length(op.path, op.path_length);
        *length = top == NULL ? op.path_length
                              : gaps_common_length(top, *length, op.path, op.path_length);
        top = op.path;
    }
    return top;
}

enum error view_find_loss(struct view *view, struct command command, uint64_t zxid,
                          enum history_loss *loss)
{
    struct timeline timeline;
    size_t length = 0;
    const char *top = top_of(command, &length);

    *loss = LOSS_NONE;
    if (top == NULL)
        return ERROR_OK;
    enum error error = timeline_open(&timeline, view, top, length,
                                     TIMELINE_ORDER(HISTORY_DEFAULT, HISTORY_CHOSEN));
    if (error == ERROR_OK && timeline.count > 0 && timeline_reaching(&timeline, zxid) == NULL) {
        const struct history_info *first = &timeline.histories[0];
        bool all = first->start >= zxid || gaps_covering(&first->gaps, "/", 1) >= zxid;
        *loss = first->kind == HISTORY_DEFAULT && all ? LOSS_ALL : LOSS_SUBTREE;
    }
    timeline_deinit(&timeline);
    return error;
}

// ---- A znode as it was -------------------------------------------------------------------------

struct search {
    const char *path;
    size_t length;
    struct history_change found; // zxid 0: none
};

static bool find_path(void *context, const struct history_change *change)
{
    struct search *search = context;

    if (change->path_length == search->length &&
        memcmp(change->path, search->path, search->length) == 0)
        search->found = *change;
    return search->found.zxid == 0;
}

// Reads a znode without a recorded change after `zxid`. An ephemeral can still be newer, because
// ephemerals are not recorded.
static enum error get_unchanged(struct view *view, const char *path, size_t length, uint64_t zxid,
                                struct znode *node)
{
    enum error error = view_get(view, path, length, true, node);

    if (error != ERROR_OK || node->stat.mzxid <= zxid)
        return error;
    return node->stat.czxid > zxid ? ERROR_NO_NODE : ERROR_HISTORY_GONE;
}

// The first change after `zxid` has the old value. Without such a change, the current znode has it.
enum error view_get_at(struct view *view, const char *path, size_t length, uint64_t zxid,
                       struct znode *node)
{
    struct search search = {.path = path, .length = length};
    const struct history_change *found = &search.found;
    struct timeline timeline;

    enum error error = timeline_open(&timeline, view, path, length,
                                     TIMELINE_ORDER(HISTORY_CHOSEN, HISTORY_DEFAULT));
    const struct history_info *history = timeline_reaching(&timeline, zxid + 1);
    if (error == ERROR_OK)
        error = history == NULL ? ERROR_HISTORY_GONE
                                : history_read(view, history->id, zxid, find_path, &search);
    timeline_deinit(&timeline);
    if (error != ERROR_OK)
        return error;
    if (found->zxid == 0)
        return get_unchanged(view, path, length, zxid, node);
    if (found->kind == CHANGE_CREATED)
        return ERROR_NO_NODE;
    return history_replaced(view, found->history, found->zxid, found->index, node);
}
