// SPDX-License-Identifier: Apache-2.0
// /v1/locks/{path}: taking a place in a line, who stands there, renewing and freeing it. A group is a line in which
// everybody holds, so most of this serves /v1/groups/{path} as well.
//
// One command makes the place, its session, and binds that to the stream which the reply becomes. A repeated request with
// the same key finds what it was told, and binds the session of that place to its own stream.
#include <inttypes.h>
#include <string.h>

#include "api/access.h"
#include "api/http/accept.h"
#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/resources/handlers.h"
#include "api/resources/line.h"
#include "api/resources/place_stream.h"
#include "api/result.h"
#include "api/submit.h"
#include "api/watching/poll.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/random.h"
#include "storage/state/places.h"
#include "storage/state/session.h"

enum {
    TIMEOUT_MS = 10000,
    GRACE_MS = 3000, // with an Idempotency-Key: the client comes back
};

enum error lock_check_path(const struct request *request, struct problem *problem)
{
    if (request->path_length > 1 && !request->trailing_slash)
        return ERROR_OK;
    return problem_set(problem, ERROR_BAD_PATH,
                       "locks and groups have a name that does not end with a slash, such as "
                       "/v1/locks/jobs/report");
}

// ---- Taking a place ------------------------------------------------------------------------------

// It is shown as a line of text.
static enum error check_value(const struct request *request, struct problem *problem)
{
    const struct buffer *body = &request->body;

    if (body->length > PLACE_VALUE_MAX)
        return problem_set(problem, ERROR_BODY_TOO_LARGE,
                           "what a place shows has at most %d bytes, this has %zu", PLACE_VALUE_MAX,
                           body->length);
    for (size_t i = 0; i < body->length; i++) {
        if (body->data[i] < ' ' || body->data[i] == 0x7f)
            return problem_set(problem, ERROR_BAD_REQUEST,
                               "what a place shows is one line, without control characters; byte "
                               "%zu is one",
                               i);
    }
    return ERROR_OK;
}

static enum error check_query(const struct query *query, struct problem *problem)
{
    bool ttl = query_has(query, QUERY_TTL);

    if (query->value[QUERY_SHARED] != 0 && query_has(query, QUERY_SLOTS))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"shared\" is for readers, \"slots\" for a semaphore: not both");
    if (ttl && (query_has(query, QUERY_WAIT) || query_has(query, QUERY_TIMEOUT) ||
                query_has(query, QUERY_GRACE)))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "a place with a \"ttl\" hangs on no connection and is had at once or "
                           "not at all: \"wait\", \"timeout\" and \"grace\" say nothing of it");
    return ERROR_OK;
}

static bool is_group(const struct request *request)
{
    return strncmp(request->route->pattern, "/v1/groups", 10) == 0;
}

static void fill_place(const struct request *request, struct op *op)
{
    const struct query *query = &request->query;
    bool ttl = query_has(query, QUERY_TTL), keyed = request->headers.value[HEADER_IDEMPOTENCY_KEY];
    bool waits = !query_has(query, QUERY_WAIT) || query->value[QUERY_WAIT] > 0;

    op->place.sort = is_group(request)                 ? PLACE_MEMBER
                     : query_has(query, QUERY_SLOTS)   ? PLACE_SLOT
                     : query->value[QUERY_SHARED] != 0 ? PLACE_READER
                                                       : PLACE_WRITER;
    op->place.slots = (uint16_t)query->value[QUERY_SLOTS];
    op->place.at_once = ttl || !waits;
    op->place.retention_ms = request->service->limits.container_retention_ms;
    op->kind = ttl ? ZNODE_TTL : ZNODE_EPHEMERAL;
    op->ttl_ms = (uint64_t)query->value[QUERY_TTL];
    op->session.timeout_ms = query_has(query, QUERY_TIMEOUT) ? (uint32_t)query->value[QUERY_TIMEOUT]
                                                             : (uint32_t)TIMEOUT_MS;
    op->session.grace_ms = query_has(query, QUERY_GRACE) ? (uint32_t)query->value[QUERY_GRACE]
                           : keyed                       ? (uint32_t)GRACE_MS
                                                         : 0;
}

static struct op submitted_op(const struct request *request)
{
    const struct blob *blob = request->submission.command;
    struct command command;
    struct op op;

    ASSERT(command_decode(blob->data, blob->length, &command) == ERROR_OK);
    command_next_op(&command, &op);
    return op;
}

static void open_stream(struct request *request, uint64_t token)
{
    struct op op = submitted_op(request), asked = {0};
    const struct query *query = &request->query;
    uint64_t wait_ns = (uint64_t)query->value[QUERY_WAIT] * 1000000;

    fill_place(request, &asked);
    const struct place_settings settings = {
        .token = token,
        .binding = op.session.binding,
        .timeout_ms = asked.session.timeout_ms,
        .grace_ms = op.session.grace_ms,
        .give_up_ns = query_has(query, QUERY_WAIT) ? clock_monotonic_ns() + wait_ns : UINT64_MAX,
        .returned = request->reply.replayed};
    place_stream_open(request, &settings);
}

// The place of this key has ended: there is nothing to come back to, and the client stops asking.
static void reply_ended(struct request *request)
{
    buffer_clear(&request->reply.body);
    request->reply.status = 204;
}

// Answered like the first time, with the zxid that is the token.
static void go_on(struct request *request, uint64_t token)
{
    reply_set_zxid(request, token);
    open_stream(request, token);
}

static void finish_bind(struct request *request)
{
    struct problem problem = {0};
    struct result result;

    if (!result_open(request, &result))
        return;
    request->reply.replayed = true;
    problem.error = result.error;
    if (problem.error == ERROR_SESSION_EXPIRED)
        reply_ended(request);
    else if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    else
        go_on(request, submitted_op(request).session.id);
}

// Without its Idempotency-Key, which is for the rest of the request. `place`: as of submit_op_within.
static void submit_keyless(struct request *request, const struct op *op, uint64_t place,
                           bool shrinks, void (*finish)(struct request *request))
{
    struct command command = {.op_count = 1};
    struct problem problem = {0};
    struct buffer encoded = {0};

    if (submit_prepare(request, &command, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    command.key = NULL;
    if (place != 0)
        command.fence[command.fence_count++] = place;
    command_encode_begin(&encoded, &command);
    command_encode_op(&encoded, op);
    submit_command(request, &encoded, shrinks, finish);
    buffer_deinit(&encoded);
}

static void submit_binding(struct request *request, const struct op *op,
                           void (*finish)(struct request *request))
{
    submit_keyless(request, op, 0, true, finish); // it takes no room
}

// What a renewal has promised holds for this connection as well: the timeout that was asked for, since that of the session is
// shorter while it waits.
static void come_back(struct request *request, const struct session_info *session)
{
    const struct backend *backend = &request->service->backend;
    struct op op = {.type = OP_SESSION_BIND, .session.id = session->id};

    fill_place(request, &op);
    bool renewed = session->binding.counter == 0;
    uint32_t promised_ms = renewed ? op.session.timeout_ms : session->grace_ms;
    if (op.session.grace_ms < promised_ms)
        op.session.grace_ms = promised_ms;
    backend->name_stream(backend->context, &op.session.binding);
    submit_binding(request, &op, finish_bind);
}

static void reply_token(struct request *request, uint64_t token)
{
    const char *accept = request->headers.value[HEADER_ACCEPT];

    buffer_clear(&request->reply.body);
    if (!accept_prefers_json(accept)) {
        request->reply.status = 200;
        request->reply.content_type = "text/plain; charset=utf-8";
        buffer_printf(&request->reply.body, "%" PRIu64 "\n", token);
        return;
    }
    struct json_writer json = reply_json(request, 200);
    json_open(&json, '{');
    json_key(&json, "path");
    json_text(&json, request_path(request), request->path_length);
    json_key(&json, "token");
    json_number(&json, token);
    json_key(&json, "ttl_ms");
    json_number(&json, (uint64_t)request->query.value[QUERY_TTL]);
    json_close(&json, '}');
    json_end(&json);
}

static void explain(struct problem *problem, const struct request *request)
{
    if (problem->error == ERROR_LOCK_HELD)
        problem_set(problem, problem->error,
                    "%.300s is held, or others wait for it; GET tells by whom",
                    request_path(request));
    if (problem->error == ERROR_LOCK_DIFFERS)
        problem_set(problem, problem->error,
                    "others take %.300s with another number of slots, or as a lock without slots: "
                    "all must say the same",
                    request_path(request));
    if (problem->error == ERROR_TOO_MANY_NODES)
        problem_set(problem, problem->error,
                    "%.300s has more than %d children that are no places of a lock: take another "
                    "name, such as one below it. Or its queue has used up all ten digits: try "
                    "again when it is empty",
                    request_path(request), PLACE_FOREIGN_MAX);
}

// The place that this key has made, and the session that it lives with, if it does. For who may still take one: his grants may
// be other ones by now.
static enum error look_back(struct request *request, uint64_t token, bool *exists,
                            struct session_info *session, struct problem *problem)
{
    struct live *live = request->service->live;
    struct place_info info;
    struct live_view view;

    enum error error = live_acquire(live, &view);
    if (error != ERROR_OK)
        return error;
    error = access_renew(request, view.view, problem);
    if (error == ERROR_OK)
        error = view_place(view.view, token, &info);
    *exists = error == ERROR_OK;
    if (*exists && info.node.kind == ZNODE_EPHEMERAL)
        error = view_session(view.view, token, session);
    live_release(live, &view);
    return error == ERROR_LOCK_LOST ? ERROR_OK : error;
}

static void finish_enter(struct request *request)
{
    struct session_info session = {0};
    struct problem problem = {0};
    struct result result;
    bool exists = true;

    buffer_clear(&request->reply.body);
    if (!result_open(request, &result))
        return;
    problem.error = result.error;
    if (problem.error == ERROR_OK && result.replayed)
        problem.error = look_back(request, result.zxid, &exists, &session, &problem);
    if (problem.error != ERROR_OK) {
        explain(&problem, request);
        reply_problem(request, &problem);
    } else if (!exists) {
        reply_ended(request);
    } else if (query_has(&request->query, QUERY_TTL)) {
        reply_token(request, result.zxid);
    } else if (result.replayed) {
        come_back(request, &session);
    } else {
        open_stream(request, result.zxid);
    }
}

void lock_post(struct request *request)
{
    const struct backend *backend = &request->service->backend;
    uint8_t proof[SESSION_PROOF_BYTES];
    char address[INET6_ADDRSTRLEN];
    struct problem problem = {0};
    struct op op = {.type = OP_ENTER,
                    .path = request_path(request),
                    .path_length = request->path_length,
                    .data = request->body.length > 0 ? request->body.data : NULL,
                    .data_length = request->body.length,
                    .session = {.proof = proof, .address = address}};

    if (lock_check_path(request, &problem) != ERROR_OK ||
        precondition_refuse(&request->headers, &problem) != ERROR_OK ||
        check_query(&request->query, &problem) != ERROR_OK ||
        check_value(request, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    fill_place(request, &op);
    client_address_write(request->client, address);
    op.session.address_length = strlen(address);
    random_bytes(proof, sizeof proof);
    backend->name_stream(backend->context, &op.session.binding);
    submit_op(request, &op, false, finish_enter);
}

// ---- Who stands there ----------------------------------------------------------------------------

// Whether the place stands in the line that was asked for.
static bool is_below(const struct request *request, const struct place_info *info)
{
    return path_parent_length(info->path, info->path_length) == request->path_length &&
           memcmp(info->path, request_path(request), request->path_length) == 0;
}

// Whether this node knows the place as one of this line. Only then is its session renewed before anything else is looked
// at, for who may write the line now: or strangers could keep the locks of others.
static enum error find_renewable(struct request *request, uint64_t token, bool *known,
                                 struct problem *problem)
{
    struct live *live = request->service->live;
    struct place_info info;
    struct live_view view;

    enum error error = live_acquire(live, &view);
    if (error != ERROR_OK)
        return problem->error = error;
    error = access_renew(request, view.view, problem);
    if (error == ERROR_OK) {
        error = view_place(view.view, token, &info);
        *known = error == ERROR_OK && is_below(request, &info);
        problem->error = error == ERROR_LOCK_LOST ? ERROR_OK : error;
    }
    live_release(live, &view);
    return problem->error;
}

// The place that ?token names, in a view that read_begin has opened.
enum error lock_find(const struct request *request, struct view *view, struct place_info *info,
                     struct problem *problem)
{
    uint64_t token = (uint64_t)request->query.value[QUERY_TOKEN];

    problem->error = view_place(view, token, info);
    if (problem->error == ERROR_OK && is_below(request, info))
        return ERROR_OK;
    if (problem->error != ERROR_OK && problem->error != ERROR_LOCK_LOST)
        return problem->error;
    return problem_set(problem, ERROR_LOCK_LOST,
                       "place %" PRIu64 " has ended: another one may hold the lock now", token);
}

// The same, of which the value is to be read as well.
static bool find_shown(const struct request *request, struct view *view, struct place_info *info,
                       struct problem *problem)
{
    if (lock_find(request, view, info, problem) == ERROR_OK && info->node.denied)
        problem->error = ERROR_NO_AUTH;
    return problem->error == ERROR_OK;
}

static void reply_place(struct request *request, const struct place_info *info)
{
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    line_write_place(&json, &info->node, info->path, info->path_length);
    json_close(&json, '}');
    json_end(&json);
}

void lock_show(struct request *request)
{
    struct problem problem = {0};
    struct place_info info;
    struct live_view view;

    if (!read_begin(request, &view))
        return;
    if (find_shown(request, view.view, &info, &problem))
        reply_place(request, &info);
    read_end(request, &view);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}

void lock_get(struct request *request)
{
    const struct query *query = &request->query;
    struct problem problem = {0};
    struct live_view view;

    if (lock_check_path(request, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
    } else if (query_has(query, QUERY_TOKEN)) {
        lock_show(request);
    } else if (poll_wanted(request)) {
        poll_get(request, POLL_CHILDREN, line_answer);
    } else if (read_begin(request, &view)) {
        line_answer(request, view.view);
        read_end(request, &view);
    }
}

// ---- Renewing it ---------------------------------------------------------------------------------

// A value that somebody has set since this request looked is kept: it looks again.
static void finish_put(struct request *request)
{
    struct problem problem = {0};
    struct result result;

    buffer_clear(&request->reply.body);
    if (!result_open(request, &result))
        return;
    problem.error = result.error;
    bool repeated = problem.error == ERROR_OK && result.replayed;
    if (repeated) // the value was set then, but the time to live went on
        buffer_clear(&request->body);
    if (repeated || problem.error == ERROR_PRECONDITION_FAILED)
        lock_put(request);
    else if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    else
        lock_show(request);
}

static void put_place(struct request *request);

// Whatever has come of it: the next look tells whether the place exists.
static void finish_release(struct request *request)
{
    struct problem problem = {0};
    struct result result;

    buffer_clear(&request->reply.body);
    if (!result_open(request, &result))
        return;
    problem.error = result.error;
    if (problem.error == ERROR_OK || problem.error == ERROR_SESSION_EXPIRED)
        put_place(request);
    else
        reply_problem(request, &problem);
}

// Whether the end of a connection could end the place before the time that this renewal promises.
static bool may_end_early(struct view *view, uint64_t token, struct session_info *session)
{
    return view_session(view, token, session) == ERROR_OK && session->grace_ms > 0 &&
           session->grace_ms < session->timeout_ms;
}

// From its connection: the session is bound to no stream, whose counters begin at 1. Once, since later renewals find it so.
static void release(struct request *request, const struct session_info *session)
{
    const struct backend *backend = &request->service->backend;
    struct op op = {.type = OP_SESSION_BIND,
                    .session = {.id = session->id, .grace_ms = session->timeout_ms}};

    backend->name_stream(backend->context, &op.session.binding);
    op.session.binding.counter = 0;
    submit_binding(request, &op, finish_release);
}

// What is set where a PUT comes to a place.
struct setting {
    struct buffer bytes; // the znode's path and its value; empty: nothing is set
    size_t path_length;
    uint64_t mzxid; // 0: whatever it shows
};

// To what it shows already where there is no other value: that begins a time to live anew.
static void fill_setting(const struct request *request, const struct place_info *info,
                         struct setting *setting)
{
    bool other = request->body.length > 0;

    if (!other && info->node.kind != ZNODE_TTL)
        return;
    buffer_append(&setting->bytes, info->path, info->path_length);
    buffer_append(&setting->bytes, other ? request->body.data : info->node.data,
                  other ? request->body.length : info->node.stat.data_length);
    setting->path_length = info->path_length;
    setting->mzxid = other ? 0 : info->node.stat.mzxid;
}

static void submit_setting(struct request *request, const struct setting *setting)
{
    const uint8_t *bytes = setting->bytes.data;
    size_t length = setting->bytes.length - setting->path_length;
    uint64_t token = (uint64_t)request->query.value[QUERY_TOKEN];
    struct op op = {.type = OP_SET,
                    .path = (const char *)bytes,
                    .path_length = setting->path_length,
                    .data = length > 0 ? bytes + setting->path_length : NULL,
                    .data_length = length,
                    .version = -1,
                    .match_count = setting->mzxid != 0,
                    .match = {setting->mzxid}};

    // A kept outcome renews nothing, and who has to look again would be told it for ever.
    if (setting->mzxid != 0)
        submit_keyless(request, &op, token, false, finish_put);
    else
        submit_op_within(request, &op, token, false, finish_put);
}

// The leader has heard of its session, if it has one, behind which this looks.
static void put_place(struct request *request)
{
    uint64_t token = (uint64_t)request->query.value[QUERY_TOKEN];
    struct setting setting = {0};
    struct session_info session;
    struct problem problem = {0};
    struct place_info info;
    struct live_view view;

    if (!read_begin(request, &view))
        return;
    bool found = find_shown(request, view.view, &info, &problem);
    bool lives = found && info.node.kind == ZNODE_EPHEMERAL;
    bool renews = lives && request->read.renew == 0;
    bool hangs = lives && !renews && may_end_early(view.view, token, &session);
    bool ready = found && !renews && !hangs;
    if (ready)
        fill_setting(request, &info, &setting);
    if (ready && setting.bytes.length == 0)
        reply_place(request, &info);
    read_end(request, &view);
    if (renews)
        read_renewed(request, token);
    else if (!found)
        reply_problem(request, &problem);
    else if (hangs)
        release(request, &session);
    else if (setting.bytes.length > 0)
        submit_setting(request, &setting);
    buffer_deinit(&setting.bytes);
}

// Where this node does not know the place yet, a barrier comes first.
void lock_put(struct request *request)
{
    uint64_t token = (uint64_t)request->query.value[QUERY_TOKEN];
    struct problem problem = {0};
    bool known = false;

    if (token == 0)
        problem_set(&problem, ERROR_BAD_QUERY,
                    "\"token\" says which place is meant: POST answers it");
    else if (lock_check_path(request, &problem) == ERROR_OK &&
             precondition_refuse(&request->headers, &problem) == ERROR_OK &&
             check_value(request, &problem) == ERROR_OK && !request->read_waited)
        find_renewable(request, token, &known, &problem);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    else if (!request->read_waited)
        read_renewed(request, known ? token : 0);
    else
        put_place(request);
}

// ---- Freeing it ----------------------------------------------------------------------------------

// A renewal by PUT binds the session to no stream, so perhaps there is none that ends it. If there is one, it has the time to
// tell its client that the place was freed.
static void leave_session(const struct request *request)
{
    const struct backend *backend = &request->service->backend;
    uint64_t token = (uint64_t)request->query.value[QUERY_TOKEN];
    struct live *live = request->service->live;
    struct session_info session;
    struct live_view view;

    if (live_acquire(live, &view) != ERROR_OK)
        return;
    bool unbound =
        view_session(view.view, token, &session) == ERROR_OK && session.binding.counter == 0;
    live_release(live, &view);
    if (unbound)
        backend->depart(backend->context, token, &session.binding, GRACE_MS);
}

static void finish_delete(struct request *request)
{
    struct problem problem = {0};
    struct result result;

    buffer_clear(&request->reply.body);
    if (!result_open(request, &result))
        return;
    problem.error = result.error;
    if (problem.error != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    leave_session(request);
    request->reply.status = 204;
}

// Whether this may be the repetition of what has freed the place: that is answered alike.
static bool may_repeat(const struct request *request, struct view *view)
{
    struct place_info info;

    return request->headers.value[HEADER_IDEMPOTENCY_KEY] != NULL &&
           view_place(view, (uint64_t)request->query.value[QUERY_TOKEN], &info) == ERROR_LOCK_LOST;
}

// The znode goes, and its stream ends the session. Who deletes it twice is told so by the token. Where there is none any more, whatever
// is asked for within the place changes nothing, and finds the outcome of the key.
static void free_place(struct request *request, uint64_t token)
{
    struct op op = {.type = OP_DELETE, .version = -1};
    struct problem problem = {0};
    struct buffer path = {0};
    struct place_info info;
    struct live_view view;

    if (!read_begin(request, &view))
        return;
    if (lock_find(request, view.view, &info, &problem) == ERROR_OK) {
        buffer_append(&path, info.path, info.path_length);
    } else if (problem.error == ERROR_LOCK_LOST && may_repeat(request, view.view)) {
        op.type = OP_CHECK;
        buffer_append(&path, request_path(request), request->path_length);
    }
    read_end(request, &view);
    op.path = (const char *)path.data;
    op.path_length = path.length;
    if (path.length > 0)
        submit_op_within(request, &op, token, true, finish_delete);
    else
        reply_problem(request, &problem);
    buffer_deinit(&path);
}

void lock_delete(struct request *request)
{
    struct problem problem = {0};

    if (!query_has(&request->query, QUERY_TOKEN))
        problem_set(&problem, ERROR_BAD_QUERY,
                    "\"token\" says which place is to end; GET tells the tokens");
    else if (lock_check_path(request, &problem) == ERROR_OK &&
             precondition_refuse(&request->headers, &problem) == ERROR_OK)
        free_place(request, (uint64_t)request->query.value[QUERY_TOKEN]);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}
