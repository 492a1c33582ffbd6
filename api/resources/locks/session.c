// SPDX-License-Identifier: Apache-2.0
// /v1/sessions. Opening and closing a session are writes. A renewal is a read that first notifies
// the leader. A request with a credential comes from the session's holder; its secret is checked by
// api/read.h, or when the write is executed. Without a credential, reading or ending a session
// needs the rights that is_operator checks.
#include "api/resources/locks/session.h"

#include <string.h>

#include "api/access/access.h"
#include "api/resources/body.h"
#include "api/handlers.h"
#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/result.h"
#include "api/submit.h"
#include "base/utf8.h"
#include "storage/view/lock_entries.h"
#include "storage/view/sessions.h"

enum {
    BODY_VALUES_MAX = 20,
    SKIPPED_MAX = 10000, // the most sessions of other users that one page skips
};
// DEL, and the end of Unicode's C1 control characters.
enum { DELETE_CODE = 0x7f, CONTROLS_END = 0xa0 };

static void write_id(struct json_writer *json, uint64_t id)
{
    char text[SESSION_ID_MAX];

    session_id_write(text, id);
    json_member_string(json, "id", text);
}

// Opens the result of a command. On an error, replies with a problem and returns false.
static bool open_result(struct request *request, struct result *result)
{
    struct problem problem = {0};

    if (!result_open(request, result))
        return false;
    problem.error = result->error;
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    return problem.error == ERROR_OK;
}

// ---- Opening ------------------------------------------------------------------------------------

static enum error take_timeout(struct json_object *root, struct session_op *op,
                               struct problem *problem)
{
    int32_t wanted = 0;

    enum error error = json_get_int32(root, "timeout_ms", "the body", &wanted, problem);
    if (error != ERROR_OK)
        return error;
    op->timeout_ms = (uint32_t)wanted;
    if (wanted >= SESSION_TIMEOUT_MIN_MS && wanted <= SESSION_TIMEOUT_MAX_MS)
        return ERROR_OK;
    return problem_set(problem, ERROR_BAD_JSON, "\"timeout_ms\" in the body must be from %d to %d",
                       SESSION_TIMEOUT_MIN_MS, SESSION_TIMEOUT_MAX_MS);
}

// Session names are shown on terminals, so they must not contain control characters.
static bool is_printable(const char *text, size_t length)
{
    const uint8_t *at = (const uint8_t *)text, *end = at + length;
    uint32_t code;

    while (at < end) {
        if (!utf8_next(&at, end, &code) || code < ' ' ||
            (code >= DELETE_CODE && code < CONTROLS_END))
            return false;
    }
    return true;
}

static enum error take_name(struct json_object *root, struct session_op *op,
                            struct problem *problem)
{
    struct json_string_value name = {0};
    enum json_presence presence;

    enum error error = json_get_string(root, "name", false, "the body", &name, &presence, problem);
    if (error != ERROR_OK || presence == JSON_ABSENT)
        return error;
    op->name = name.text;
    op->name_length = name.length;
    if (name.length > 0 && name.length <= SESSION_NAME_MAX && is_printable(name.text, name.length))
        return ERROR_OK;
    return problem_set(problem, ERROR_BAD_JSON,
                       "\"name\" in the body must have 1 to %d bytes, without control characters",
                       SESSION_NAME_MAX);
}

// op->name points into `*document`.
static enum error parse_open(const struct request *request, struct json_document **document,
                             struct session_op *op, struct problem *problem)
{
    static const struct body_form form = {.members = {"timeout_ms", "name"},
                                          .values = BODY_VALUES_MAX,
                                          .too_many =
                                              "the body can have only \"timeout_ms\" and \"name\""};

    enum error error = body_parse(request, &form, document, problem);
    if (error == ERROR_OK)
        error = take_timeout(json_root(*document), op, problem);
    return error != ERROR_OK ? error : take_name(json_root(*document), op, problem);
}

static void finish_open(struct request *request)
{
    char name[SESSION_ID_MAX], credential[CREDENTIAL_MAX];
    struct result result;

    if (!open_result(request, &result))
        return;
    session_id_write(name, result.zxid);
    credential_write(credential, result.zxid, request->secret);
    buffer_printf(&request->reply.location, "sessions/%s", name);
    buffer_u8(&request->reply.location, '\0');
    struct json_writer json = reply_json(request, 201);
    json_open(&json, '{');
    write_id(&json, result.zxid);
    json_member_string(&json, "credential", credential);
    json_member_number(&json, "timeout_ms", submit_last_op(request).session.timeout_ms);
    json_close(&json, '}');
    json_end(&json);
}

// A stored outcome would not contain the secret, so it could not be replayed. A plain retry is
// harmless, because an unused session expires.
static enum error refuse_key(const struct request *request, struct problem *problem)
{
    if (request->headers.value[HEADER_IDEMPOTENCY_KEY] == NULL)
        return ERROR_OK;
    return problem_set(problem, ERROR_BAD_HEADER,
                       "a session cannot be opened with an Idempotency-Key; retry without one, "
                       "because an unused session expires by itself");
}

void sessions_post(struct request *request)
{
    uint8_t proof[SESSION_PROOF_BYTES];
    char address[INET6_ADDRSTRLEN];
    struct op op = {.type = OP_SESSION_OPEN, .session = {.proof = proof, .address = address}};
    struct json_document *document = NULL;
    struct problem problem = {0};

    enum error error = precondition_refuse(&request->headers, &problem);
    if (error == ERROR_OK)
        error = refuse_key(request, &problem);
    if (error == ERROR_OK)
        error = parse_open(request, &document, &op.session, &problem);
    if (error != ERROR_OK) {
        reply_problem(request, &problem);
    } else {
        client_address_write(request->client, address);
        op.session.address_length = strlen(address);
        credential_make(request->secret, proof);
        submit_op(request, &op, finish_open);
    }
    json_free(document);
}

// ---- Pages --------------------------------------------------------------------------------------

bool id_page_keep(struct request *request)
{
    struct id_page *page = request_keep(request, sizeof *page, list_page_deinit);
    const struct buffer *after = &page->list.after;
    struct problem problem = {0};

    if (list_page_parse(request, &page->list, &problem) == ERROR_OK &&
        query_has(&request->query, QUERY_CURSOR) &&
        !session_id_parse((const char *)after->data, after->length, &page->last))
        problem_set(&problem, ERROR_BAD_QUERY,
                    "\"cursor\" is not the \"next\" of a page of this list");
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    return problem.error == ERROR_OK;
}

void id_page_close(struct id_page *page, enum error error)
{
    char text[SESSION_ID_MAX];

    session_id_write(text, page->last);
    buffer_text(&page->list.last, text);
    list_page_close(&page->list, error);
}

// ---- One session --------------------------------------------------------------------------------

enum error session_find(const struct request *request, uint64_t id, struct session_info *session)
{
    struct live *live = service_live(request->service);
    struct live_view view;

    enum error error = live_acquire(live, &view);
    if (error != ERROR_OK)
        return error;
    error = view_session(view.view, id, session);
    live_release(live, &view);
    return error;
}

// Returns the session id in the path, or 0 if the path is not an id.
static uint64_t path_id(const struct request *request)
{
    uint64_t id;

    return session_id_parse(request_path(request), request->path_length, &id) ? id : 0;
}

static bool check_id(struct request *request)
{
    struct problem problem = {0};

    if (path_id(request) != 0)
        return true;
    problem_set(&problem, ERROR_NOT_FOUND, "\"%.100s\" is not the id of a session, such as 0x1f",
                request_path(request));
    reply_problem(request, &problem);
    return false;
}

bool session_is_holder(struct request *request)
{
    struct problem problem = {0};

    if (!check_id(request))
        return false;
    if (request->session.id == path_id(request))
        return true;
    problem_set(&problem, ERROR_SESSION_DENIED,
                "only the session's holder can do this: the header Curlew-Session must have the "
                "credential of session %s",
                request_path(request));
    reply_problem(request, &problem);
    return false;
}

// Ending another client's session needs an operator's rights. Reading it needs read access to /.
static bool is_operator(const struct request *request)
{
    return request->method == METHOD_DELETE ? principal_operates(&request->auth.principal)
                                            : access_level(request, "/", 1) >= LEVEL_READ;
}

// Refuses a credential of another session even from an operator, because it is probably a mistake.
static bool is_holder_or_operator(struct request *request)
{
    bool ends = request->method == METHOD_DELETE;
    struct problem problem = {0};

    if (!check_id(request))
        return false;
    if (request->session.id == 0 ? is_operator(request) : request->session.id == path_id(request))
        return true;
    if (request->session.id == 0)
        access_refuse(request, "/", 1, ends ? LEVEL_ADMIN : LEVEL_READ, &problem);
    else
        problem_set(&problem, ERROR_SESSION_DENIED,
                    "the header Curlew-Session has the credential of a session other than %s; "
                    "leave it out to act as an operator",
                    request_path(request));
    reply_problem(request, &problem);
    return false;
}

static void write_session(struct json_writer *json, struct view *view,
                          const struct session_info *info)
{
    struct lock_entry_info entry;

    write_id(json, info->id);
    json_known_string(json, "name", info->name);
    json_known_string(json, "address", info->address);
    json_member_boolean(json, "bound", info->binding.counter != 0);
    json_known_number(json, "node", info->binding.node, info->binding.counter != 0);
    json_member_number(json, "timeout_ms", info->timeout_ms);
    json_member_number(json, "ctime", info->created_ms);
    json_member_number(json, "ephemeral_count", info->ephemeral_count);
    json_member_boolean(json, "entry", view_lock_entry(view, info->id, &entry) == ERROR_OK);
}

struct owned_listing {
    struct id_page *page;
    struct view *view;
};

// A page is also limited in bytes, because paths can be long. The holder of a session has created
// its znodes, and an operator may delete them by ending it. So these see all their names.
static bool write_owned(void *context, uint64_t node, const char *path, size_t length)
{
    const struct owned_listing *listing = context;
    struct id_page *page = listing->page;
    struct list_page *list = &page->list;
    bool full = list->count == list->most ||
                list->request->reply.body.length >= list->request->service->limits.page_bytes;

    list->more = full && list->count > 0;
    if (list->more)
        return false;
    page->last = node;
    if (list->request->session.id != 0 || principal_operates(&list->request->auth.principal)
            ? access_level(list->request, path, length) < LEVEL_READ
            : !denied_admits(&list->denied, &list->request->auth.principal, listing->view, path,
                             length))
        return true;
    json_put_text(&list->json, path, length);
    list->count++;
    return true;
}

// Replies with the session, and with a page of the znodes that it owns if request->kept has a page.
static void describe(struct request *request, struct view *view)
{
    struct id_page *page = request->kept;
    struct problem problem = {0};
    struct session_info info;

    problem.error = view_session(view, path_id(request), &info);
    if (problem.error != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    struct json_writer json = reply_json(request, 200);
    json_open(&json, '{');
    write_session(&json, view, &info);
    if (page == NULL) {
        json_close(&json, '}');
        json_end(&json);
        return;
    }
    json_key(&json, "paths");
    json_open(&json, '[');
    page->list.request = request;
    page->list.json = json;
    struct owned_listing listing = {page, view};
    id_page_close(page, view_session_nodes(view, info.id, page->last, write_owned, &listing));
}

void session_get(struct request *request)
{
    if (is_holder_or_operator(request) && id_page_keep(request))
        read_if(request, is_holder_or_operator, describe);
}

static void confirm(struct request *request, struct view *view)
{
    if (request->read.renew == 0)
        read_after_renewal(request, request->session.id, describe);
    else
        describe(request, view);
}

// The renewal reaches the leader only after the credential is verified. If this node does not know
// the session yet, a barrier comes first.
void session_put(struct request *request)
{
    if (session_is_holder(request))
        read_after_renewal(request, request->session_known ? request->session.id : 0, confirm);
}

static void finish_close(struct request *request)
{
    struct result result;

    if (open_result(request, &result))
        request->reply.status = 204;
}

void session_delete(struct request *request)
{
    struct op op = {.type = OP_SESSION_CLOSE, .session.id = path_id(request)};
    struct problem problem = {0};

    if (!is_holder_or_operator(request))
        return;
    if (precondition_refuse(&request->headers, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else
        submit_op(request, &op, finish_close);
}

// ---- All sessions -------------------------------------------------------------------------------

struct listing {
    struct id_page *page;
    struct view *view;
    bool own_only;    // the user may not see the sessions of other users
    uint32_t skipped; // sessions of other users skipped so far
};

static bool write_item(void *context, const struct session_info *info)
{
    struct listing *listing = context;
    struct list_page *list = &listing->page->list;
    uint64_t user = principal_owner(&list->request->auth.principal);

    list->more = list->count == list->most || listing->skipped == SKIPPED_MAX;
    if (list->more)
        return false;
    listing->page->last = info->id;
    // Sessions without an owner, such as those of all ZooKeeper clients, do not count as an
    // unauthenticated client's own.
    if (listing->own_only && (user == 0 || info->owner != user)) {
        listing->skipped++;
        return true;
    }
    json_open(&list->json, '{');
    write_session(&list->json, listing->view, info);
    json_close(&list->json, '}');
    list->count++;
    return true;
}

static void list_sessions(struct request *request, struct view *view)
{
    struct id_page *page = request->kept;
    struct listing listing = {
        .page = page, .view = view, .own_only = access_level(request, "/", 1) < LEVEL_READ};

    list_page_open(request, "sessions");
    id_page_close(page, view_sessions(view, page->last, write_item, &listing));
}

void sessions_get(struct request *request)
{
    if (id_page_keep(request))
        read_then(request, list_sessions);
}
