// SPDX-License-Identifier: Apache-2.0
// The position that is reported is the view's own: a later one would make a client skip changes. A read
// that has to wait is parked, and its handler runs again, from its beginning, once it may look.
#include "api/read.h"

#include <inttypes.h>
#include <string.h>

#include "api/access.h"
#include "api/dispatch.h"
#include "api/reply.h"
#include "base/clock.h"
#include "storage/state/session.h"

enum { NS_PER_MS = 1000000, AT_ITS_END_NS = 100 * NS_PER_MS };

static bool is_local(const struct request *request)
{
    return request->query.value[QUERY_CONSISTENCY] == CONSISTENCY_LOCAL;
}

static uint64_t wanted_zxid(const struct request *request)
{
    uint64_t min_zxid = (uint64_t)request->query.value[QUERY_MIN_ZXID];

    return request->query.since.zxid > min_zxid ? request->query.since.zxid : min_zxid;
}

static bool is_alone(const struct request *request)
{
    struct node_status status = {0};

    request->service->backend.status(request->service->backend.context, &status);
    return status.alone;
}

// A position that not even a barrier has reached exists nowhere; a node that is read locally may just be
// behind.
static enum error refuse_position(struct request *request, uint64_t zxid, struct problem *problem)
{
    bool behind = is_local(request) && !is_alone(request);

    return problem_set(problem, behind ? ERROR_BEHIND : ERROR_FUTURE_POSITION,
                       "%" PRIu64 " is asked for and %s is at %" PRIu64, wanted_zxid(request),
                       behind ? "this node" : "the cluster", zxid);
}

// ---- Waiting -----------------------------------------------------------------------------------

static void complete(struct read_wait *wait, enum error error)
{
    struct request *request = CONTAINER_OF(wait, struct request, read);

    request->timing.completed_ns = clock_monotonic_ns();
    request->outcome = error;
    request->service->unpark(request);
}

// A leader that was waited for in vain is waited for again while the request has time: a fail-over may
// take longer than others would be held.
static bool may_try_again(const struct request *request)
{
    uint64_t now_ns = clock_monotonic_ns();

    return request->outcome == ERROR_NO_LEADER && now_ns < request->hold_until_ns &&
           now_ns + AT_ITS_END_NS >= request->read.deadline_ns;
}

// BEHIND is told by the handler, which knows where this node is.
static void finish(struct request *request)
{
    struct problem problem = {.error = request->outcome};

    request->read_waited = !may_try_again(request);
    if (!request->read_waited || request->outcome == ERROR_OK || request->outcome == ERROR_BEHIND)
        dispatch_run(request);
    else
        reply_problem(request, &problem);
}

static void finish_first(struct request *request)
{
    struct problem problem = {.error = request->outcome};

    if (request->outcome == ERROR_OK)
        dispatch_run(request);
    else
        reply_problem(request, &problem);
}

static void park_until(struct request *request, struct read_wait wait,
                       void (*then)(struct request *request))
{
    struct service *service = request->service;
    struct problem problem = {0};
    uint64_t deadline_ns;

    if (request_deadline(request, &deadline_ns, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    if (wait.deadline_ns == 0 || wait.deadline_ns > deadline_ns)
        wait.deadline_ns = deadline_ns;
    wait.complete = complete;
    request->read = wait;
    request->finish = then;
    if (service->park(request)) {
        service->backend.read(service->backend.context, &request->read);
        return;
    }
    problem_set(&problem, ERROR_DRAINING, "the server is shutting down and no read may wait");
    reply_problem(request, &problem);
}

static void park(struct request *request, struct read_wait wait)
{
    park_until(request, wait, finish);
}

void read_first(struct request *request)
{
    park_until(request, (struct read_wait){.barrier = true}, finish_first);
}

void read_renewed(struct request *request, uint64_t session)
{
    park(request, (struct read_wait){.barrier = true, .renew = session});
}

void read_until_leads(struct request *request, uint16_t node)
{
    park(request, (struct read_wait){.leader = node});
}

void read_until_format(struct request *request, const struct format_wish *wish)
{
    park(request, (struct read_wait){.wish = *wish});
}

// No node ever reaches this zxid.
void read_pause(struct request *request, uint64_t ms)
{
    park(request, (struct read_wait){.min_zxid = UINT64_MAX,
                                     .deadline_ns = clock_monotonic_ns() + ms * NS_PER_MS});
}

bool read_has_paused(const struct request *request)
{
    return request->read_waited && request->read.min_zxid == UINT64_MAX;
}

// ---- Looking -----------------------------------------------------------------------------------

static bool must_wait_for_barrier(const struct request *request)
{
    const struct backend *backend = &request->service->backend;

    return !is_local(request) && !request->read_waited && !backend->read_at_once(backend->context);
}

static void note_staleness(struct request *request)
{
    const struct backend *backend = &request->service->backend;

    request->reply.local = is_local(request);
    if (request->reply.local)
        request->reply.staleness_ms = backend->staleness_ms(backend->context);
}

static bool refuse(struct request *request, enum error error)
{
    struct problem problem = {.error = error};

    reply_problem(request, &problem);
    return false;
}

// Only what a barrier has confirmed tells of a session: a node that is behind may not know it yet.
static bool check_session(struct request *request, struct live_view *view)
{
    const struct credential *session = &request->session;
    struct session_info info;

    if (session->id == 0 || is_local(request))
        return true;
    enum error error = view_session(view->view, session->id, &info);
    if (error == ERROR_OK && (!session_belongs(&info, &request->asker.principal) ||
                              memcmp(info.proof, session->proof, sizeof info.proof) != 0))
        error = ERROR_SESSION_DENIED;
    if (error == ERROR_OK)
        return true;
    live_release(request->service->live, view);
    return refuse(request, error);
}

// What this node does not know of is not kept alive here anyway. Nor is anything for who was let in over this connection
// before, and is nobody any more.
bool read_may_hear(struct request *request)
{
    struct live *live = request->service->live;
    struct session_info info;
    struct live_view view;

    if (live_acquire(live, &view) != ERROR_OK)
        return false;
    bool known = view_session(view.view, request->session.id, &info) == ERROR_OK;
    bool may = !known || (access_is_known(request, view.view) &&
                          session_belongs(&info, &request->asker.principal));
    live_release(live, &view);
    return may;
}

// A session that this node knows needs no barrier: what it does not know may be newer than this node. Whose it is the
// state tells.
bool read_admit(struct request *request)
{
    struct live *live = request->service->live;
    struct live_view view;

    if (request->session.id == 0)
        return true;
    if (!request->session_known && must_wait_for_barrier(request)) {
        park(request, (struct read_wait){.barrier = true});
        return false;
    }
    enum error error = live_acquire(live, &view);
    if (error != ERROR_OK)
        return refuse(request, error);
    if (!check_session(request, &view))
        return false;
    live_release(live, &view);
    return true;
}

// What a handler decides by itself it has decided for what he could do before this view.
static bool decides_itself(const struct request *request)
{
    return request->route->needs == NEEDS_USER || request->route->needs == NEEDS_ANYBODY;
}

static void begin_anew(struct request *request)
{
    struct problem problem = {.error = ERROR_DRAINING};

    request->finish = dispatch_run;
    if (request->service->park(request))
        request->service->unpark_later(request);
    else
        reply_problem(request, &problem);
}

// The age is asked for first: what is looked at is then not older.
bool read_begin(struct request *request, struct live_view *view)
{
    const struct service *service = request->service;
    struct problem problem = {0};

    if (must_wait_for_barrier(request)) {
        park(request, (struct read_wait){.barrier = true});
        return false;
    }
    note_staleness(request);
    enum error error = live_acquire(service->live, view);
    if (error != ERROR_OK)
        return refuse(request, error);
    uint64_t zxid = view_position(view->view)->zxid;
    reply_set_zxid(request, zxid);
    uint32_t changes = request->asker.changes;
    enum error allowed = access_renew(request, view->view, &problem);
    bool anew = changes != request->asker.changes && decides_itself(request);
    if (allowed != ERROR_OK || anew) {
        live_release(service->live, view);
        if (allowed != ERROR_OK)
            reply_problem(request, &problem);
        else
            begin_anew(request);
        return false;
    }
    if (wanted_zxid(request) <= zxid)
        return check_session(request, view);
    live_release(service->live, view);
    if (is_local(request) && !request->read_waited && !is_alone(request)) {
        park(request, (struct read_wait){.min_zxid = wanted_zxid(request)});
        return false;
    }
    refuse_position(request, zxid, &problem);
    reply_problem(request, &problem);
    return false;
}

void read_end(struct request *request, struct live_view *view)
{
    live_release(request->service->live, view);
}
