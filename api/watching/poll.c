// SPDX-License-Identifier: Apache-2.0
// A poll checks the state, and waits in the hub if nothing has changed. The hub refuses the wait if
// the poll may have missed a change since that check. The poll then checks only the new changes, so
// it makes progress however fast other clients write. A timeout alone does not prove that nothing
// has changed, so a last check follows it, after a barrier unless the read is local.
#include "api/watching/poll.h"

#include <string.h>

#include "api/access/visible.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/watching/entry_values.h"
#include "base/clock.h"
#include "base/memory.h"
#include "storage/command/path.h"
#include "storage/view/changes.h"
#include "storage/view/lists.h"
#include "storage/view/unfinished.h"

enum { ROWS_PER_CHECK = 10000 }; // history rows per check, so that other requests can run
enum { DEADLINE_SLACK_NS = 100 * 1000000 };
enum { UNFINISHED_PAUSE_NS = 1000 * 1000000 };
enum { PAUSE_PER_CHILD_NS = 1000000, PAUSED_CHILDREN_MAX = 1000 };

struct poll {
    struct hub_wait wait;
    struct hub_key keys[3];
    struct request *request;
    enum poll_subject subject;
    read_answer answer;
    bool has_since; // if false, the first check sets `since`
    uint64_t since;
    uint64_t looked; // no relevant change lies between `since` and this zxid
    bool behind;     // the last check stopped before the end of the history
    bool last_check; // timed out, or the server is stopping: do not wait for more changes
    unsigned reasons;
    uint64_t deadline_ns; // of the poll; a wait may end earlier
    struct entry_values values;
    uint64_t compare_ns; // the pause between two comparisons of the values, or of marks, ends then
    bool postponed;      // the poll must check again at that time
};

// ---- Checking for a change ---------------------------------------------------------------------

struct search {
    const struct request *request;
    struct view *view;
    uint64_t zxid; // of the last row visited
    uint32_t rows;
    bool found;
    bool stopped; // stopped at the row limit
};

// Returns whether `path` is in the subtree, and the user may see its value, or else its name.
static bool is_seen_in_tree(const struct search *search, const char *path, size_t length,
                            bool of_value)
{
    const struct request *request = search->request;
    size_t top_length = request->path_length;

    if (!path_is_within(path, length, request_path(request), top_length))
        return false;
    if (length == top_length && !of_value)
        return true;
    return visible_hiding_length(&request->auth.principal, search->view, top_length, path,
                                 of_value ? length : path_parent_length(path, length)) == 0;
}

static bool compare(void *context, const struct change *change)
{
    struct search *search = context;
    const struct request *request = search->request;

    search->stopped = search->rows++ >= ROWS_PER_CHECK && change->zxid != search->zxid;
    if (search->stopped)
        return false;
    search->zxid = change->zxid;
    if (request->poll->subject == POLL_TREE)
        search->found = is_seen_in_tree(search, change->path, change->path_length,
                                        change->kind == CHANGE_CHANGED);
    else
        search->found = !change->hidden && change->path_length == request->path_length &&
                        memcmp(change->path, request_path(request), change->path_length) == 0;
    return !search->found;
}

// Searches the changes after `looked`. If the history does not reach back that far, the subject
// counts as changed.
static enum error history_differs(struct poll *poll, struct view *view, bool *differs)
{
    struct search search = {.request = poll->request, .view = view};

    *differs = view_history_start(view) > poll->looked;
    if (*differs)
        return ERROR_OK;
    enum error error = view_changes(view, poll->looked, compare, &search);
    *differs = search.found;
    poll->looked = search.zxid;
    poll->behind = search.stopped;
    return error;
}

// Checks whether a znode that is absent existed at some time after `looked`. It did not if the
// children of its deepest existing ancestor are unchanged. Otherwise the history decides.
static enum error absent_differs(struct poll *poll, struct view *view, bool *differs)
{
    const struct request *request = poll->request;
    uint64_t pzxid;

    enum error error = view_nearest(view, request_path(request), request->path_length, &pzxid);
    if (error != ERROR_OK || pzxid <= poll->looked)
        return error;
    return history_differs(poll, view, differs);
}

static bool compare_list(void *context, const struct list_change *change)
{
    struct search *search = context;

    search->found =
        change->flips && is_seen_in_tree(search, change->path, change->path_length, false);
    return !search->found;
}

// The end of an unfinished change makes an object readable again. The state knows only the last end
// on any path. The hub knows of none, so a poll looks again after a pause while there is a mark.
static enum error marks_differ(struct poll *poll, struct view *view, bool *differs)
{
    const struct request *request = poll->request;
    struct unfinished mark;
    uint64_t ended;

    enum error error =
        view_first_unfinished(view, request_path(request), request->path_length, &mark);
    poll->postponed = error == ERROR_OK;
    poll->compare_ns = clock_monotonic_ns() + UNFINISHED_PAUSE_NS;
    if (error == ERROR_OK || error == ERROR_MISSING)
        error = view_last_finish(view, &ended);
    *differs = error == ERROR_OK && ended > poll->since;
    return error;
}

// New grants or access lists can hide or reveal a znode of the subtree. The hub does not know of
// grants, so a poll that waits finds them at its end.
static enum error tree_differs(struct poll *poll, struct view *view, bool *differs)
{
    struct search search = {.request = poll->request, .view = view};

    enum error error = marks_differ(poll, view, differs);
    if (error != ERROR_OK || *differs)
        return error;
    error = view_list_changes(view, poll->looked, compare_list, &search);
    *differs = search.found || view_lists_from(view) > poll->looked ||
               visible_grants_since(&poll->request->auth.principal, view) > poll->since;
    return error != ERROR_OK || *differs ? error : history_differs(poll, view, differs);
}

static uint64_t newest(const struct poll *poll, const struct stat_fields *stat)
{
    return poll->subject == POLL_NODE ? stat->mzxid : stat->pzxid;
}

// A comparison reads all children, and each renewal with a `ttl` asks for one. Without a pause, the
// cost of a poll would grow with the square of their number.
static enum error values_differ(struct poll *poll, struct view *view, uint64_t children,
                                bool *differs)
{
    uint64_t now_ns = clock_monotonic_ns();

    poll->postponed = now_ns < poll->compare_ns && !poll->last_check;
    if (poll->postponed)
        return ERROR_OK;
    if (children > PAUSED_CHILDREN_MAX)
        children = PAUSED_CHILDREN_MAX;
    poll->compare_ns = now_ns + children * PAUSE_PER_CHILD_NS;
    return entry_values_differ(&poll->values, poll->request, view, poll->since, differs);
}

static enum error znode_differs(struct poll *poll, struct view *view, bool *differs)
{
    const struct request *request = poll->request;
    struct znode node;

    enum error error = view_get(view, request_path(request), request->path_length, false, &node);
    if (error == ERROR_NO_NODE)
        error = absent_differs(poll, view, differs);
    else if (error == ERROR_OK && newest(poll, &node.stat) > poll->since)
        *differs = true;
    else if (error == ERROR_OK && poll->subject == POLL_ENTRIES)
        error = values_differ(poll, view, node.stat.num_children, differs);
    return error;
}

static enum error check_for_change(struct poll *poll, struct view *view, bool *differs)
{
    poll->behind = false;
    // A zxid from before this cluster's creation describes the state of another cluster.
    *differs = poll->since < view_position(view)->bootstrapped;
    if (*differs)
        return ERROR_OK;
    enum error error = poll->subject == POLL_TREE ? tree_differs(poll, view, differs)
                                                  : znode_differs(poll, view, differs);
    if (!poll->behind)
        poll->looked = view_position(view)->zxid;
    return error;
}

// ---- Waiting -----------------------------------------------------------------------------------

static void wake(struct hub_wait *wait, unsigned reasons)
{
    struct poll *poll = CONTAINER_OF(wait, struct poll, wait);

    poll->reasons |= reasons;
    poll->request->carrier->unpark_later(poll->request);
}

static void gone(struct request *request)
{
    hub_end(request->service->frontend->hub, &request->poll->wait);
}

static void answer_or_wait(struct request *request, struct view *view);
static void check_after_barrier(struct request *request);

// If the barrier timed out, tries again while the poll has time left, because a failover or a
// catch-up may take longer than an ordinary request waits.
static void finish_barrier(struct request *request)
{
    struct problem problem = {.error = request->outcome};
    uint64_t now_ns = clock_monotonic_ns();
    bool has_time = !request->poll->last_check && now_ns < request->poll->deadline_ns;

    if (problem.error == ERROR_OK)
        read_again(request, answer_or_wait);
    else if ((problem.error == ERROR_NO_LEADER || problem.error == ERROR_BEHIND) && has_time &&
             now_ns + DEADLINE_SLACK_NS >= request->read.deadline_ns)
        check_after_barrier(request);
    else
        reply_problem(request, &problem);
}

static void check_after_barrier(struct request *request)
{
    if (read_needs_barrier(request))
        read_park(request, (struct read_wait){.barrier = true}, finish_barrier);
    else
        read_then(request, answer_or_wait);
}

static void finish(struct request *request)
{
    struct poll *poll = request->poll;
    unsigned reasons = poll->reasons;

    poll->reasons = 0;
    if (poll->wait.deadline_ns < poll->deadline_ns) // only the pause has ended
        reasons &= ~(unsigned)HUB_DEADLINE;
    if (poll->wait.clear > poll->looked)
        poll->looked = poll->wait.clear;
    if ((reasons & HUB_GONE) != 0) {
        request->reply.hang_up = true;
        return;
    }
    if (hub_is_retired(request->service->frontend->hub)) { // after a 304, the client would stay
        reply_problem(request, &(struct problem){.error = ERROR_NO_LEADER});
    } else if ((reasons & (HUB_DEADLINE | HUB_DRAINING)) != 0) {
        poll->last_check = true;
        check_after_barrier(request);
    } else {
        read_again(request, answer_or_wait);
    }
}

static void add_key(struct poll *poll, enum hub_kind kind)
{
    poll->keys[poll->wait.key_count++] = (struct hub_key){
        .path = request_path(poll->request), .length = poll->request->path_length, .kind = kind};
}

// A poll that has postponed a comparison wakes at the end of its pause, and for no value before it.
static void choose_wakes(struct poll *poll)
{
    poll->wait.key_count = 0;
    if (poll->subject == POLL_NODE || poll->subject == POLL_TREE) {
        add_key(poll, poll->subject == POLL_NODE ? HUB_NODE : HUB_TREE);
    } else {
        add_key(poll, HUB_PRESENCE);
        add_key(poll, HUB_CHILDREN);
    }
    if (poll->subject == POLL_ENTRIES && !poll->postponed)
        add_key(poll, HUB_CHILD_VALUES);
    poll->wait.deadline_ns = poll->deadline_ns;
    if (poll->postponed && poll->compare_ns < poll->deadline_ns)
        poll->wait.deadline_ns = poll->compare_ns;
}

// Parks the request until the hub wakes it. It parks first, because the hub may wake it
// immediately. Under constant writes the hub may refuse every wait, so the deadline is checked here
// too.
static void wait(struct poll *poll)
{
    struct request *request = poll->request;
    struct service *service = request->service;
    struct problem problem = {.error = ERROR_DRAINING};

    choose_wakes(poll);
    request->finish = finish;
    request->gone = gone;
    if (!request->carrier->park(request)) {
        request->gone = NULL;
        reply_problem(request, &problem);
        return;
    }
    enum hub_added added = hub_add(service->frontend->hub, &poll->wait, poll->looked);
    if (added == HUB_ADDED)
        return;
    if (added != HUB_LATE)
        poll->reasons |= added == HUB_ENDED ? HUB_GONE : HUB_DRAINING;
    else if (clock_monotonic_ns() >= poll->wait.deadline_ns && !poll->last_check)
        poll->reasons |= HUB_DEADLINE;
    request->carrier->unpark_later(request);
}

// ---- The poll ----------------------------------------------------------------------------------

enum error poll_check_cluster(const struct request *request, struct problem *problem)
{
    const struct event_id *since = &request->query.since;

    if (!poll_wanted(request) || !since->has_tag ||
        since->tag == service_cluster_tag(request->service))
        return ERROR_OK;
    return problem_set(problem, ERROR_FUTURE_POSITION,
                       "\"since\" is a position of another cluster");
}

void poll_start(struct request *request, enum poll_subject subject, read_answer answer)
{
    uint64_t wait_ns = (uint64_t)request->query.value[QUERY_WAIT] * 1000000;
    struct poll *poll = memory_zalloc(sizeof *poll);

    poll->request = request;
    poll->subject = subject;
    poll->answer = answer;
    poll->has_since = query_has(&request->query, QUERY_SINCE);
    poll->since = poll->looked = request->query.since.zxid;
    poll->last_check = wait_ns == 0;
    poll->wait.keys = poll->keys;
    poll->deadline_ns = clock_monotonic_ns() + wait_ns;
    poll->wait.wake = wake;
    request->poll = poll;
    check_after_barrier(request);
}

// Replies 304 if the ordinary GET would, otherwise 204. A subtree is not read just for that.
static void answer_unchanged(struct poll *poll, struct view *view)
{
    struct reply *reply = &poll->request->reply;

    if (poll->subject != POLL_TREE)
        poll->answer(poll->request, view);
    if (reply->status == 304)
        return;
    reply->status = 204;
    reply->content_type = NULL;
    reply->raw = false;
    reply->etag[0] = reply->curlew_stat[0] = '\0';
    reply->retry_after_s = 0;
    buffer_clear(&reply->body);
}

static void answer_or_wait(struct request *request, struct view *view)
{
    struct poll *poll = request->poll;
    struct problem problem = {0};
    bool differs = false;

    if (!poll->has_since)
        poll->since = poll->looked = view_position(view)->zxid;
    poll->has_since = true;
    problem.error = check_for_change(poll, view, &differs);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    else if (differs)
        poll->answer(request, view);
    else if (poll->last_check && !poll->behind)
        answer_unchanged(poll, view);
    else
        wait(poll);
}
