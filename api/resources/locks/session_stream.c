// SPDX-License-Identifier: Apache-2.0
// GET /v1/sessions/{id}/stream: a session that lasts as long as a connection (tether.h).
#include <stdlib.h>
#include <string.h>

#include "api/handlers.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/result.h"
#include "api/resources/locks/session.h"
#include "api/resources/locks/tether.h"
#include "api/submit.h"
#include "base/memory.h"

enum { HEARTBEATS = 3 }; // minimum number of heartbeats per timeout

// ---- The stream ---------------------------------------------------------------------------------

static void open_event(struct tether *tether, const char *kind)
{
    char name[SESSION_ID_MAX];

    session_id_write(name, tether->session);
    event_open(&tether->writer, kind, NULL, 0, tether->zxid);
    event_text(&tether->writer, "session", name);
}

static void write_bound(struct tether *tether)
{
    open_event(tether, "bound");
    event_number(&tether->writer, "timeout_ms", atomic_load(&tether->timeout_ms));
    event_number(&tether->writer, "grace_ms", tether->grace_ms);
    event_close(&tether->writer, false);
}

static enum stream_step check_session(struct tether *tether)
{
    struct live *live = service_live(tether->request->service);
    struct problem problem = {0};
    struct live_view view;

    problem_set(&problem, ERROR_OK, "the session could not be read");
    enum error error = live_acquire(live, &view);
    if (error == ERROR_OK) {
        error = tether_check(tether, view.view, &problem);
        live_release(live, &view);
    }
    if (error != ERROR_OK) {
        event_problem(&tether->writer, error, &problem, tether->zxid, tether->request->id);
        return STREAM_END;
    }
    if (tether->ended == NULL)
        return STREAM_IDLE;
    open_event(tether, tether->ended);
    event_close(&tether->writer, false);
    return STREAM_END;
}

static enum stream_step fill(void *context, struct buffer *into)
{
    struct tether *tether = context;
    struct request *request = tether->request;
    bool first = !tether->started;

    if (!tether_resume(tether, into))
        return STREAM_END;
    if (first)
        write_bound(tether);
    enum stream_step step = check_session(tether);
    if (step == STREAM_IDLE && tether->heartbeat_due && request->carrier->has_room(request))
        event_comment(&tether->writer);
    return step;
}

static void gone(void *context, bool left)
{
    tether_gone(context, left, true);
}

static void close_stream(void *context)
{
    tether_close(context);
    free(context);
}

static const struct stream_source source = {.fill = fill, .gone = gone, .close = close_stream};

// ---- The request --------------------------------------------------------------------------------

static void open_stream(struct request *request, uint32_t timeout_ms, uint64_t zxid)
{
    struct tether *tether = memory_alloc(sizeof *tether);
    struct session_op bind = submit_last_op(request).session;

    *tether = (struct tether){.request = request,
                              .session = request->session.id,
                              .binding = bind.binding,
                              .grace_ms = tether_grace_ms(request, bind.grace_ms),
                              .timeout_ms = timeout_ms,
                              .heartbeats = HEARTBEATS,
                              .renew = tether_touch,
                              .zxid = zxid,
                              .proof_known = true};
    memcpy(tether->proof, request->session.proof, sizeof tether->proof);
    tether_open(tether, &source);
}

static void bind_session(struct request *request, uint64_t generation);

// SESSION_EXPIRED also means that the session has another generation. The state shows which it is.
static void finish_bind(struct request *request)
{
    struct problem problem = {0};
    struct session_info session;
    struct result result;

    if (!result_open(request, &result))
        return;
    problem.error = result.error;
    if (problem.error == ERROR_OK || problem.error == ERROR_SESSION_EXPIRED)
        problem.error = session_find(request, request->session.id, &session);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    else if (result.error == ERROR_OK)
        open_stream(request, session.timeout_ms, result.zxid);
    else
        bind_session(request, session.generation);
}

// The command has no Idempotency-Key, because every new stream is a new binding.
static void bind_session(struct request *request, uint64_t generation)
{
    const struct backend *backend = &request->service->backend;
    struct command command = {.op_count = 1,
                              .requester = request->auth.principal.requester,
                              .actor = request->session.id,
                              .proof = request->session.proof,
                              .tenure = generation + 1};
    struct op op = {.type = OP_SESSION_BIND,
                    .session = {.id = request->session.id,
                                .grace_ms = (uint32_t)request->query.value[QUERY_GRACE]}};
    struct buffer encoded = {0};

    if (!tether_may_bind(request, request->session.id))
        return;
    backend->name_stream(backend->context, &op.session.binding);
    command_encode_begin(&encoded, &command);
    command_encode_op(&encoded, &op);
    submit_command(request, &encoded, finish_bind);
    buffer_deinit(&encoded);
}

// Reads the generation without a barrier, so that the bind reaches the log in time even if this
// node lags. A session that this node does not know yet is probably new.
static void begin_bind(struct request *request)
{
    struct problem problem = {0};
    struct session_info session;

    if (request_deadline(request, &request->deadline_ns, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    bool known = session_find(request, request->session.id, &session) == ERROR_OK;
    bind_session(request, known ? session.generation : 0);
}

static void describe(struct request *request, struct view *view)
{
    (void)view;
    request->reply.endless = true;
    request->reply.status = 200;
    request->reply.content_type =
        event_choose_form(&(struct event_writer){0}, request->headers.value[HEADER_ACCEPT], true);
}

void session_stream_get(struct request *request)
{
    if (!session_is_holder(request))
        return;
    if (request->method == METHOD_HEAD)
        read_then(request, describe);
    else
        begin_bind(request);
}
