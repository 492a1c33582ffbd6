// SPDX-License-Identifier: Apache-2.0
// Finds the run of deletions (history_deed.h) that ?last undoes. The watch history can only be read
// forwards, so this reads a period before the run's end, and a longer one if the run fills that.
#include "api/access/visible.h"
#include "api/resources/history/history_deed.h"
#include "api/resources/history/history_trail.h"
#include "storage/command/path.h"

enum { PERIOD_FACTOR = 4 };

struct search {
    const struct trail *trail;
    struct deed end; // the last transaction; empty while that is read
    // The transaction that is being read:
    struct deed deed;
    struct buffer text; // the path and user of `deed`
    bool reaches_top;   // it has a change at or below end.path
    // The deletions that would be a run, if its end came next:
    uint64_t first;                 // zxid; 0: there are none
    uint64_t first_ms, previous_ms; // the times of the oldest and the newest
};

// Hidden changes count, so that the undo is refused instead of restoring a part.
static bool counts(const struct trail *trail, const struct history_change *change)
{
    const struct request *request = trail->request;

    return path_is_within(change->path, change->path_length, request_path(request),
                          request->path_length) &&
           !history_is_ephemeral(trail->view, change) &&
           (change->node.kind == ZNODE_PERSISTENT || change->path_length == request->path_length);
}

static void end_transaction(struct search *search)
{
    const struct deed *deed = &search->deed;
    struct deed run = search->end;

    run.time_ms = deed->time_ms;
    if (search->reaches_top && !deed_extend(&run, deed)) {
        search->first = 0;
    } else if (search->reaches_top) {
        if (search->first == 0 || !deed_is_close(&run, search->previous_ms)) {
            search->first = deed->first;
            search->first_ms = deed->time_ms;
        }
        search->previous_ms = deed->time_ms;
    }
    search->deed = (struct deed){0};
    search->reaches_top = false;
}

static bool take(void *context, const struct history_change *found)
{
    struct search *search = context;
    struct history_change change = *found;

    if (change.zxid > search->trail->last)
        return false;
    if (!counts(search->trail, &change))
        return true;
    if (change.zxid != search->deed.last) {
        end_transaction(search);
        buffer_clear(&search->text);
        buffer_append(&search->text, change.path, change.path_length);
        buffer_append(&search->text, change.user, change.user_length);
        change.path = (const char *)search->text.data;
        change.user = change.path + change.path_length;
    }
    deed_add(&search->deed, &change);
    search->reaches_top |=
        search->end.path != NULL &&
        path_is_within(change.path, change.path_length, search->end.path, search->end.path_length);
    return true;
}

static enum error find_first(struct search *search, const struct history_info *history)
{
    const struct trail *trail = search->trail;
    const uint64_t allowed = visible_past_start(&trail->request->auth.principal, trail->view);
    const uint64_t lowest = history->from > allowed ? history->from : allowed;

    for (uint64_t period_ms = 2 * (uint64_t)RUN_GAP_MS;; period_ms *= PERIOD_FACTOR) {
        uint64_t start_ms = search->end.time_ms > period_ms ? search->end.time_ms - period_ms : 0;
        uint64_t after = 0;
        bool complete;
        search->first = 0;
        enum error error = history_since(trail->view, history, start_ms, &after, &complete);
        after = after > lowest ? after : lowest;
        if (error == ERROR_OK)
            error = history_read(trail->view, history->id, after, take, search);
        end_transaction(search);
        if (error != ERROR_OK || after == lowest ||
            (search->first != 0 && search->first_ms >= start_ms + RUN_GAP_MS))
            return error;
    }
}

enum error trail_include_run(struct trail *trail, const struct history_info *history)
{
    struct search last = {.trail = trail};

    enum error error = history_read(trail->view, history->id, trail->last - 1, take, &last);
    struct search search = {.trail = trail, .end = last.deed};
    if (error == ERROR_OK && deed_ends_run(&search.end))
        error = find_first(&search, history);
    if (search.first != 0 && search.first < trail->last) {
        trail->at = search.first - 1;
        buffer_append(&trail->run_top, search.end.path, search.end.path_length);
    }
    buffer_deinit(&last.text);
    buffer_deinit(&search.text);
    return error;
}
