// SPDX-License-Identifier: Apache-2.0
// A poll looks, and if nothing is new it waits in the hub, which refuses it when something came since
// it looked: then it looks again, at what it has not seen yet, so that it makes progress however fast others
// write. Its time being up is not enough to say that nothing has changed: unless the read is local, a barrier
// must have passed after that.
#include "api/watching/poll.h"

#include <string.h>

#include "api/read.h"
#include "api/reply.h"
#include "base/clock.h"
#include "base/memory.h"
#include "storage/state/history.h"
#include "storage/state/path.h"

enum { ROWS_OF_A_LOOK = 10000 }; // of the history, so that others have their turn
enum { AT_ITS_END_NS = 100 * 1000000 };

struct poll {
    struct hub_wait wait;
    struct hub_key keys[2];
    struct request *request;
    enum poll_subject subject;
    read_answer answer;
    bool has_since; // else the first look sets it
    uint64_t since;
    uint64_t looked; // nothing has come between `since` and here
    bool behind;     // there is more in the state than was looked at
    bool last_look;  // the time is up, or the server stops: this look decides
    unsigned reasons;
};

// ---- Whether there is something new ------------------------------------------------------------

struct search {
    const struct request *request;
    uint64_t zxid; // of the last row
    uint32_t rows;
    bool found;
    bool stopped; // before the end
};

static bool compare(void *context, const struct change *change)
{
    struct search *search = context;

    search->stopped = search->rows++ >= ROWS_OF_A_LOOK && change->zxid != search->zxid;
    if (search->stopped)
        return false;
    search->zxid = change->zxid;
    search->found = !change->hidden && change->path_length == search->request->path_length &&
                    memcmp(change->path, request_path(search->request), change->path_length) == 0;
    return !search->found;
}

// An absent znode was absent all the time unless the history tells, or does not know. Nothing has come and gone
// where the deepest ancestor that exists has the children that it had.
static enum error absent_differs(struct poll *poll, struct view *view, bool *differs)
{
    const struct request *request = poll->request;
    struct search search = {.request = request};
    uint64_t pzxid;

    enum error error = view_nearest(view, request_path(request), request->path_length, &pzxid);
    if (error != ERROR_OK || pzxid <= poll->looked)
        return error;
    *differs = view_history_start(view) > poll->looked;
    if (*differs)
        return ERROR_OK;
    error = view_changes(view, poll->looked, compare, &search);
    *differs = search.found;
    poll->looked = search.zxid;
    poll->behind = search.stopped;
    return error;
}

static uint64_t newest(const struct poll *poll, const struct stat_fields *stat)
{
    return poll->subject == POLL_CHILDREN ? stat->pzxid : stat->mzxid;
}

static enum error look(struct poll *poll, struct view *view, bool *differs)
{
    const struct request *request = poll->request;
    struct znode node;

    poll->behind = false;
    // What is older than this cluster was known of another one.
    *differs = poll->since < view_position(view)->founded;
    if (*differs)
        return ERROR_OK;
    enum error error = view_get(view, request_path(request), request->path_length, false, &node);
    if (error == ERROR_NO_NODE)
        error = absent_differs(poll, view, differs);
    else if (error == ERROR_OK)
        *differs = newest(poll, &node.stat) > poll->since;
    if (!poll->behind)
        poll->looked = view_position(view)->zxid;
    return error;
}

// ---- Waiting -----------------------------------------------------------------------------------

static void wake(struct hub_wait *wait, unsigned reasons)
{
    struct poll *poll = CONTAINER_OF(wait, struct poll, wait);

    poll->reasons |= reasons;
    poll->request->service->unpark_later(poll->request);
}

static void gone(struct request *request)
{
    hub_end(request->service->lobby->hub, &request->poll->wait);
}

static void answer_or_wait(struct request *request, struct view *view);
static void look_after_barrier(struct request *request);

// A leader that was awaited in vain is awaited again while the poll has time: a failover may take
// longer than other requests are held.
static void finish_barrier(struct request *request)
{
    struct problem problem = {.error = request->outcome};
    uint64_t now_ns = clock_monotonic_ns();
    bool has_time = !request->poll->last_look && now_ns < request->poll->wait.deadline_ns;

    if (problem.error == ERROR_OK)
        read_again(request, answer_or_wait);
    else if (problem.error == ERROR_NO_LEADER && has_time &&
             now_ns + AT_ITS_END_NS >= request->read.deadline_ns)
        look_after_barrier(request);
    else
        reply_problem(request, &problem);
}

static void look_after_barrier(struct request *request)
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
    if (poll->wait.clear > poll->looked)
        poll->looked = poll->wait.clear;
    if ((reasons & HUB_GONE) != 0) {
        request->reply.hang_up = true;
        return;
    }
    if ((reasons & (HUB_DEADLINE | HUB_DRAINING)) != 0) {
        poll->last_look = true;
        look_after_barrier(request);
    } else {
        read_again(request, answer_or_wait);
    }
}

// Parks until the hub knows more. Parking comes first: the hub may wake at once. Where others write without a
// pause it may refuse each time, and the time is up all the same.
static void wait(struct poll *poll)
{
    struct request *request = poll->request;
    struct service *service = request->service;
    struct problem problem = {.error = ERROR_DRAINING};

    request->finish = finish;
    request->gone = gone;
    if (!service->park(request)) {
        request->gone = NULL;
        reply_problem(request, &problem);
        return;
    }
    enum hub_added added = hub_add(service->lobby->hub, &poll->wait, poll->looked);
    if (added == HUB_ADDED)
        return;
    if (added != HUB_LATE)
        poll->reasons |= added == HUB_ENDED ? HUB_GONE : HUB_DRAINING;
    else if (clock_monotonic_ns() >= poll->wait.deadline_ns && !poll->last_look)
        poll->reasons |= HUB_DEADLINE;
    service->unpark_later(request);
}

// ---- The poll ----------------------------------------------------------------------------------

static void add_key(struct poll *poll, enum hub_kind kind)
{
    poll->keys[poll->wait.key_count++] = (struct hub_key){
        .path = request_path(poll->request), .length = poll->request->path_length, .kind = kind};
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
    poll->last_look = wait_ns == 0;
    poll->wait.keys = poll->keys;
    add_key(poll, subject == POLL_NODE ? HUB_NODE : HUB_PRESENCE);
    if (subject == POLL_CHILDREN)
        add_key(poll, HUB_CHILDREN);
    poll->wait.deadline_ns = clock_monotonic_ns() + wait_ns;
    poll->wait.wake = wake;
    request->poll = poll;
    look_after_barrier(request);
}

// What the GET would say decides between 304 and 204.
static void answer_unchanged(struct poll *poll, struct view *view)
{
    struct reply *reply = &poll->request->reply;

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
    problem.error = look(poll, view, &differs);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    else if (differs)
        poll->answer(request, view);
    else if (poll->last_look && !poll->behind)
        answer_unchanged(poll, view);
    else
        wait(poll);
}
