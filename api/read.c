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

enum { NS_PER_MS = 1000000 };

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

// BEHIND is told by the handler, which knows where this node is.
static void finish(struct request *request)
{
    struct problem problem = {.error = request->outcome};

    request->read_waited = true;
    if (request->outcome == ERROR_OK || request->outcome == ERROR_BEHIND)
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

void read_park(struct request *request, struct read_wait wait, request_step then)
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
    read_park(request, wait, finish);
}

void read_first(struct request *request)
{
    read_park(request, (struct read_wait){.barrier = true}, finish_first);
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

bool read_needs_barrier(const struct request *request)
{
    const struct backend *backend = &request->service->backend;

    return !is_local(request) && !backend->read_at_once(backend->context);
}

static bool must_wait_for_barrier(const struct request *request)
{
    return !request->read_waited && read_needs_barrier(request);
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

// ---- Steps that get a view ---------------------------------------------------------------------

// Whether the wait has ended in a way that the next step handles; else the reply is a problem.
// BEHIND is left to that step, which can tell where this node is.
static bool has_waited(struct request *request)
{
    return request->outcome == ERROR_OK || request->outcome == ERROR_BEHIND ||
           refuse(request, request->outcome);
}

// Only a view after a barrier tells of a session: a node that is behind may not know it yet.
static enum error session_error(const struct request *request, struct view *view)
{
    const struct credential *session = &request->session;
    struct session_info info;

    if (session->id == 0 || is_local(request) || request->revises)
        return ERROR_OK;
    enum error error = view_session(view, session->id, &info);
    if (error == ERROR_OK && (!session_belongs(&info, &request->asker.principal) ||
                              memcmp(info.proof, session->proof, sizeof info.proof) != 0))
        return ERROR_SESSION_DENIED;
    return error;
}

static void look_after_wait(struct request *request);

static void answer_from(struct request *request, struct view *view, bool may_wait)
{
    uint64_t zxid = view_position(view)->zxid;
    uint32_t changes = request->asker.changes;
    struct problem problem = {0};

    reply_set_zxid(request, zxid);
    if (access_renew(request, view, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    if (changes != request->asker.changes && request->may != NULL && !request->may(request))
        return;
    if (wanted_zxid(request) <= zxid) {
        problem.error = session_error(request, view);
    } else if (may_wait && is_local(request) && !is_alone(request)) {
        read_park(request, (struct read_wait){.min_zxid = wanted_zxid(request)}, look_after_wait);
        return;
    } else {
        refuse_position(request, zxid, &problem);
    }
    if (problem.error == ERROR_OK)
        request->answer(request, view);
    else
        reply_problem(request, &problem);
}

// The age is asked for first, so that the view is not older.
static void look(struct request *request, bool may_wait)
{
    struct live *live = request->service->live;
    struct live_view view;

    note_staleness(request);
    enum error error = live_acquire(live, &view);
    if (error != ERROR_OK) {
        refuse(request, error);
        return;
    }
    request->view = &view;
    answer_from(request, view.view, may_wait);
    request->view = NULL;
    if (view.view != NULL)
        live_release(live, &view);
}

struct live_view read_take_view(struct request *request)
{
    struct live_view view = *request->view;

    request->view->view = NULL;
    return view;
}

static void look_after_wait(struct request *request)
{
    if (has_waited(request))
        look(request, false);
}

void read_then(struct request *request, read_answer answer)
{
    request->answer = answer;
    if (read_needs_barrier(request))
        read_park(request, (struct read_wait){.barrier = true}, look_after_wait);
    else
        look(request, true);
}

void read_if(struct request *request, bool (*may)(struct request *request), read_answer answer)
{
    request->may = may;
    if (may(request))
        read_then(request, answer);
}

void read_again(struct request *request, read_answer answer)
{
    request->answer = answer;
    look(request, false);
}

void read_after_renewal(struct request *request, uint64_t session, read_answer answer)
{
    request->answer = answer;
    read_park(request, (struct read_wait){.barrier = true, .renew = session}, look_after_wait);
}

// ---- Steps without a view ----------------------------------------------------------------------

static void go_on_if_session_lives(struct request *request)
{
    struct live *live = request->service->live;
    struct live_view view;
    enum error error = ERROR_OK;

    if (request->session.id != 0 && (error = live_acquire(live, &view)) == ERROR_OK) {
        error = session_error(request, view.view);
        live_release(live, &view);
    }
    if (error == ERROR_OK)
        request->next(request);
    else
        refuse(request, error);
}

static void go_on_after_wait(struct request *request)
{
    if (has_waited(request))
        go_on_if_session_lives(request);
}

void read_await(struct request *request, struct read_wait wait, request_step next)
{
    request->next = next;
    read_park(request, wait, go_on_after_wait);
}

// No node ever reaches this zxid.
void read_sleep(struct request *request, uint64_t ms, request_step next)
{
    uint64_t deadline_ns = clock_monotonic_ns() + ms * NS_PER_MS;

    read_await(request, (struct read_wait){.min_zxid = UINT64_MAX, .deadline_ns = deadline_ns},
               next);
}

// A session that this node knows needs no barrier. An unknown one may be newer than this node.
void read_check_session(struct request *request, request_step next)
{
    request->next = next;
    if (request->session.id != 0 && !request->session_known && read_needs_barrier(request))
        read_await(request, (struct read_wait){.barrier = true}, next);
    else
        go_on_if_session_lives(request);
}

static void go_on_if_admitted(struct request *request)
{
    if (has_waited(request) && access_admit(request))
        request->next(request);
}

bool read_ask_rights(struct request *request, request_step next)
{
    if (access_is_final(request, ERROR_NO_AUTH))
        return false;
    request->access = ACCESS_ASKED;
    request->access_asked = true;
    request->next = next;
    read_park(request, (struct read_wait){.barrier = true}, go_on_if_admitted);
    return true;
}
