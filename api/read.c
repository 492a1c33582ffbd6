// SPDX-License-Identifier: Apache-2.0
// A reply reports the zxid of its own view, because a later one would make the client skip changes.
// A renewal on a lagging node is the exception: its barrier names a zxid at which it is true too.
#include "api/read.h"

#include <inttypes.h>
#include <string.h>

#include "api/access/access.h"
#include "api/reply.h"
#include "base/clock.h"
#include "storage/view/lock_entries.h"
#include "storage/view/sessions.h"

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

// Refuses a zxid that the view has not reached. After a barrier, that zxid does not exist on any
// node. In a local read, this node may just be lagging.
static enum error refuse_position(struct request *request, uint64_t zxid, struct problem *problem)
{
    bool behind = is_local(request) && !is_alone(request);

    return problem_set(problem, behind ? ERROR_BEHIND : ERROR_FUTURE_POSITION,
                       "the request asks for zxid %" PRIu64 ", but %s is at %" PRIu64,
                       wanted_zxid(request), behind ? "this node" : "the cluster", zxid);
}

// ---- Waiting -----------------------------------------------------------------------------------

static void complete(struct read_wait *wait, enum error error)
{
    struct request *request = CONTAINER_OF(wait, struct request, read);

    request->timing.completed_ns = clock_monotonic_ns();
    request->outcome = error;
    request->carrier->unpark(request);
}

void read_park(struct request *request, struct read_wait wait, request_step finish)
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
    request->finish = finish;
    if (request->carrier->park(request)) {
        service->backend.read(service->backend.context, &request->read);
        return;
    }
    problem_set(&problem, ERROR_DRAINING,
                "the server is shutting down and cannot let this read wait");
    reply_problem(request, &problem);
}

bool read_needs_barrier(const struct request *request)
{
    const struct backend *backend = &request->service->backend;

    return !is_local(request) && !backend->read_at_once(backend->context);
}

// Returns whether the next step should run after the wait. If not, sets the reply to a problem.
// Except after a barrier, BEHIND is left to the next step, which can report this node's position.
static bool check_wait_outcome(struct request *request)
{
    if (request->outcome == ERROR_OK ||
        (request->outcome == ERROR_BEHIND && !request->read.barrier))
        return true;
    reply_problem(request, &(struct problem){.error = request->outcome});
    return false;
}

// ---- Steps that get a view ---------------------------------------------------------------------

// Checks the request's session. A local read skips this, because a lagging node may not know the
// session yet. A read before a write (`revises`) leaves the check to the write.
static enum error session_error(const struct request *request, struct view *view)
{
    const struct credential *session = &request->session;
    struct session_info info;

    if (session->id == 0 || is_local(request) || request->revises)
        return ERROR_OK;
    enum error error = view_session(view, session->id, &info);
    if (error == ERROR_OK && (!session_belongs(&info, &request->auth.principal) ||
                              memcmp(info.proof, session->proof, sizeof info.proof) != 0))
        return ERROR_SESSION_DENIED;
    return error;
}

static void answer_after_wait(struct request *request);

static void answer_from(struct request *request, struct view *view, bool may_wait,
                        read_answer answer)
{
    uint64_t zxid = view_position(view)->zxid;
    uint32_t changes = request->auth.changes;
    struct problem problem = {0};

    reply_set_zxid(request, zxid > request->read.zxid ? zxid : request->read.zxid);
    if (access_renew(request, view, &problem) != ERROR_OK) {
        if (may_wait && access_is_in_doubt(request, problem.error)) {
            request->rights_asked = true;
            read_park(request, (struct read_wait){.barrier = true}, answer_after_wait);
        } else {
            reply_problem(request, &problem);
        }
        return;
    }
    if (changes != request->auth.changes && request->may != NULL && !request->may(request))
        return;
    if (wanted_zxid(request) <= zxid) {
        problem.error = session_error(request, view);
    } else if (may_wait && is_local(request) && !is_alone(request)) {
        read_park(request, (struct read_wait){.min_zxid = wanted_zxid(request)}, answer_after_wait);
        return;
    } else {
        refuse_position(request, zxid, &problem);
    }
    if (problem.error == ERROR_OK)
        answer(request, view);
    else
        reply_problem(request, &problem);
}

// Opens a view, or replies with a problem and returns false. The staleness is read first, so that
// the view is at least as fresh as reported.
static bool open_view(struct request *request, struct live_view *view)
{
    const struct backend *backend = &request->service->backend;

    request->reply.local = is_local(request);
    if (request->reply.local)
        request->reply.staleness_ms = backend->staleness_ms(backend->context);
    enum error error = live_acquire(service_live(request->service), view);
    if (error != ERROR_OK)
        reply_problem(request, &(struct problem){.error = error});
    return error == ERROR_OK;
}

static void answer_in_new_view(struct request *request, bool may_wait)
{
    struct live *live = service_live(request->service);
    struct live_view view;

    if (!open_view(request, &view))
        return;
    request->view = &view;
    answer_from(request, view.view, may_wait, request->answer);
    request->view = NULL;
    if (view.view != NULL)
        live_release(live, &view);
}

void read_elsewhere(struct request *request, read_answer answer)
{
    struct live_view view;

    if (!open_view(request, &view))
        return;
    answer_from(request, view.view, false, answer);
    live_release(service_live(request->service), &view);
}

void read_beside(struct request *request, struct view *view, uint64_t staleness_ms,
                 read_answer answer)
{
    request->reply.staleness_ms = staleness_ms;
    answer_from(request, view, false, answer);
}

struct live_view read_take_view(struct request *request)
{
    struct live_view view = *request->view;

    request->view->view = NULL;
    return view;
}

static void answer_after_wait(struct request *request)
{
    if (check_wait_outcome(request))
        answer_in_new_view(request, false);
}

void read_then(struct request *request, read_answer answer)
{
    request->answer = answer;
    if (read_needs_barrier(request))
        read_park(request, (struct read_wait){.barrier = true}, answer_after_wait);
    else
        answer_in_new_view(request, true);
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
    answer_in_new_view(request, false);
}

void read_after_renewal(struct request *request, uint64_t session, read_answer answer)
{
    const struct requester *user = &request->auth.principal.requester;
    struct problem problem = {0};

    if (gradual_stop_refuses_renewal(request->service->frontend->gradual_stop, session)) {
        problem_set(&problem, ERROR_DRAINING,
                    "the node is about to stop: renew at another node, or here again if you know "
                    "no other");
        reply_problem(request, &problem);
        return;
    }
    request->answer = answer;
    read_park(request, read_wait_renewal(session, user, request->session.id), answer_after_wait);
}

// An entry that this node does not know gets an ordinary barrier. So clients cannot make the voters
// remember any number of ids.
static bool knows_entry(const struct request *request, uint64_t token)
{
    struct live *live = service_live(request->service);
    struct lock_entry_info info;
    struct live_view view;

    if (live_acquire(live, &view) != ERROR_OK)
        return false;
    bool known = view_lock_entry(view.view, token, &info) == ERROR_OK;
    live_release(live, &view);
    return known;
}

void read_lock_entry(struct request *request, uint64_t token, read_answer answer)
{
    const struct requester *user = &request->auth.principal.requester;

    if (!read_needs_barrier(request) || wanted_zxid(request) > 0 || !knows_entry(request, token)) {
        read_then(request, answer);
        return;
    }
    request->answer = answer;
    read_park(request, read_wait_about(token, user, request->session.id), answer_after_wait);
}

// ---- Steps without a view ----------------------------------------------------------------------

static void continue_if_session_alive(struct request *request)
{
    // A watch without a session gets here during startup too.
    struct live *live = request->session.id != 0 ? service_live(request->service) : NULL;
    struct live_view view;
    enum error error = ERROR_OK;

    if (live != NULL && (error = live_acquire(live, &view)) == ERROR_OK) {
        error = session_error(request, view.view);
        live_release(live, &view);
    }
    if (error == ERROR_OK)
        request->next(request);
    else
        reply_problem(request, &(struct problem){.error = error});
}

static void continue_after_wait(struct request *request)
{
    if (check_wait_outcome(request))
        continue_if_session_alive(request);
}

void read_await(struct request *request, struct read_wait wait, request_step next)
{
    request->next = next;
    read_park(request, wait, continue_after_wait);
}

// Waits for a zxid that no node ever reaches, so only the deadline ends the wait.
void read_sleep(struct request *request, uint64_t ms, request_step next)
{
    uint64_t deadline_ns = clock_monotonic_ns() + ms * NS_PER_MS;

    read_await(request, (struct read_wait){.min_zxid = UINT64_MAX, .deadline_ns = deadline_ns},
               next);
}

// A session that this node knows needs no barrier. An unknown one may have been opened in a slot
// that this node has not executed yet.
void read_check_session(struct request *request, request_step next)
{
    request->next = next;
    if (request->session.id != 0 && !request->session_known && read_needs_barrier(request))
        read_await(request, (struct read_wait){.barrier = true}, next);
    else
        continue_if_session_alive(request);
}

static void continue_if_admitted(struct request *request)
{
    struct problem problem = {.error = request->outcome};

    if (problem.error == ERROR_OK && access_admit(request, &problem) == ERROR_OK)
        request->next(request);
    else
        reply_problem(request, &problem);
}

bool read_ask_rights(struct request *request, request_step next)
{
    if (!access_is_in_doubt(request, ERROR_NO_AUTH))
        return false;
    request->rights_asked = true;
    request->next = next;
    read_park(request, (struct read_wait){.barrier = true}, continue_if_admitted);
    return true;
}
