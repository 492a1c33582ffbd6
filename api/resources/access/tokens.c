// SPDX-License-Identifier: Apache-2.0
// /v1/tokens: the credentials of users. Users manage their own tokens. Managing those of another
// user needs admin on /.
#include <string.h>

#include "api/access/access.h"
#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/resources/access/access_op.h"
#include "api/resources/access/grants_json.h"
#include "api/handlers.h"
#include "api/submit.h"
#include "edge/access/credential.h"
#include "storage/view/access.h"

static const int64_t ttl_max_ms = INT64_C(10) * 365 * 24 * 3600 * 1000;

static void write_id(struct json_writer *json, uint64_t id)
{
    char text[SESSION_ID_MAX];

    session_id_write(text, id);
    json_member_string(json, "id", text);
}

// ---- Creating -----------------------------------------------------------------------------------

// Reads the token back from the state, because it may differ from the request: an existing token
// stays unchanged, and a new one has no more rights than the token that created it.
static void write_made(struct request *request, struct json_writer *json,
                       const struct access_op *access, uint64_t expires_ms)
{
    struct live *live = service_live(request->service);
    struct token token = {.label = access->label,
                          .label_length = access->label_length,
                          .narrowed = access->narrowed,
                          .grants = {access->grants, access->grants_length}};
    struct token made;
    struct live_view view;

    bool has_view = live_acquire(live, &view) == ERROR_OK;
    if (has_view && view_token(view.view, access->hash, &made) == ERROR_OK)
        token = made;
    json_member_text(json, "label", token.label, token.label_length);
    json_known_number(json, "expires", expires_ms, expires_ms != 0);
    if (token.narrowed)
        grants_json_write(json, token.grants);
    if (has_view)
        live_release(live, &view);
}

static void finish_post(struct request *request)
{
    struct op_result outcome = {0};

    if (!access_open_result(request, &outcome))
        return;
    const struct access_op access = submit_last_op(request).access;
    bool exists = (outcome.flags & RESULT_NO_EFFECT) != 0;
    struct json_writer json = reply_json(request, exists ? 200 : 201);
    json_open(&json, '{');
    write_id(&json, outcome.access.token);
    if (!access.chosen)
        json_member_string(&json, "token", request->secret);
    json_member_text(&json, "user", access.user, access.user_length);
    write_made(request, &json, &access, outcome.access.expires_ms);
    json_close(&json, '}');
    json_end(&json);
    request->reply.no_store = true;
}

static enum error parse_ttl(const struct request *request, struct json_object *body,
                            uint64_t *ttl_ms, struct problem *problem)
{
    enum json_presence presence;
    int64_t wanted = 0;

    enum error error = json_get_int64(body, "ttl_ms", "the body", &wanted, &presence, problem);
    if (error != ERROR_OK)
        return error;
    if (presence == JSON_VALUE && (wanted < 1 || wanted > ttl_max_ms))
        return problem_set(problem, ERROR_BAD_JSON,
                           "\"ttl_ms\" in the body must be from 1 to %lld, which is ten years",
                           (long long)ttl_max_ms);
    if (presence != JSON_VALUE && !access_is_admin(request))
        return problem_set(
            problem, ERROR_BAD_JSON,
            "\"ttl_ms\" (--ttl) is missing: only users with admin on / can create tokens "
            "that do not expire");
    *ttl_ms = (uint64_t)wanted;
    return ERROR_OK;
}

static enum error parse_strings(const struct request *request, struct json_object *body,
                                struct access_op *access, struct problem *problem)
{
    struct json_string_value user = {0}, label = {.text = ""};
    enum json_presence presence;

    enum error error = json_get_string(body, "user", false, "the body", &user, &presence, problem);
    if (error == ERROR_OK)
        error = json_get_string(body, "label", false, "the body", &label, &presence, problem);
    if (error == ERROR_OK && label.length > TOKEN_LABEL_MAX)
        error = problem_set(problem, ERROR_BAD_JSON, "\"label\" in the body has more than %d bytes",
                            TOKEN_LABEL_MAX);
    access->user = user.text;
    access->user_length = user.length;
    access->label = label.text;
    access->label_length = label.length;
    return error == ERROR_OK
               ? access_token_owner(request, &access->user, &access->user_length, problem)
               : error;
}

static enum error parse_post(struct request *request, struct json_document **document,
                             struct buffer *grants, uint8_t hash[TOKEN_HASH_BYTES],
                             struct access_op *access, struct problem *problem)
{
    static const struct body_form form = {
        {"user", "label", "ttl_ms", "grants", "token"}, ACCESS_VALUES_MAX, ACCESS_TOO_MANY};
    enum json_presence presence = JSON_ABSENT;

    enum error error = body_parse(request, &form, document, problem);
    if (error != ERROR_OK)
        return error;
    struct json_object *body = json_root(*document);
    error = parse_strings(request, body, access, problem);
    if (error == ERROR_OK)
        error = parse_ttl(request, body, &access->ttl_ms, problem);
    if (error == ERROR_OK)
        error = grants_json_read(body, "the body", grants, &presence, problem);
    if (error == ERROR_OK)
        error = access_take_token(request, body, hash, &access->chosen, problem);
    access->hash = hash;
    access->narrowed = presence == JSON_VALUE;
    access->grants = grants->data;
    access->grants_length = grants->length;
    return error;
}

void tokens_post(struct request *request)
{
    struct op op = {.type = OP_TOKEN_MAKE};
    struct json_document *document = NULL;
    uint8_t hash[TOKEN_HASH_BYTES];
    struct problem problem = {0};
    struct buffer grants = {0};

    enum error error = precondition_refuse(&request->headers, &problem);
    if (error == ERROR_OK)
        error = access_refuse_key(request, &problem);
    if (error == ERROR_OK)
        error = parse_post(request, &document, &grants, hash, &op.access, &problem);
    if (error == ERROR_OK)
        submit_op(request, &op, finish_post);
    else
        reply_problem(request, &problem);
    json_free(document);
    buffer_deinit(&grants);
}

// ---- Deleting -----------------------------------------------------------------------------------

// Finds the user that ?user names, or by default the authenticated user.
static enum error find_user(const struct request *request, const char **name, size_t *length,
                            struct problem *problem)
{
    bool given = query_has(&request->query, QUERY_USER);

    *name = given ? (const char *)request->query.text.data : NULL;
    *length = given ? request->query.text.length - 1 : 0;
    return access_token_owner(request, name, length, problem);
}

void token_delete(struct request *request)
{
    struct op op = {.type = OP_TOKEN_DELETE};
    struct problem problem = {0};

    enum error error = precondition_refuse(&request->headers, &problem);
    if (error == ERROR_OK)
        error = find_user(request, &op.access.user, &op.access.user_length, &problem);
    if (error == ERROR_OK &&
        !session_id_parse(request_path(request), request->path_length, &op.access.token))
        error =
            problem_set(&problem, ERROR_NOT_FOUND,
                        "\"%.100s\" is not the id of a token, such as 0x2f; GET /v1/tokens lists "
                        "them",
                        request_path(request));
    if (error == ERROR_OK)
        submit_op(request, &op, access_finish_delete);
    else
        reply_problem(request, &problem);
}

// ---- Listing ------------------------------------------------------------------------------------

struct listing {
    struct json_writer json;
    const struct user *user;
};

static bool write_token(void *context, const struct token *token)
{
    struct listing *listing = context;
    struct json_writer *json = &listing->json;

    json_open(json, '{');
    write_id(json, token->id);
    json_member_string(json, "user", listing->user->name);
    json_member_text(json, "label", token->label, token->label_length);
    json_member_number(json, "ctime", token->ctime);
    json_known_number(json, "expires", token->expires_ms, token->expires_ms != 0);
    if (token->narrowed)
        grants_json_write(json, token->grants);
    json_close(json, '}');
    return true;
}

static enum error list(struct request *request, struct view *view, const char *name, size_t length)
{
    struct user user;

    enum error error = view_user(view, name, length, &user);
    if (error != ERROR_OK)
        return error;
    struct listing listing = {.json = reply_json(request, 200), .user = &user};
    json_open(&listing.json, '{');
    json_key(&listing.json, "tokens");
    json_open(&listing.json, '[');
    error = view_tokens(view, user.id, 0, write_token, &listing);
    json_close(&listing.json, ']');
    json_close(&listing.json, '}');
    json_end(&listing.json);
    return error;
}

// Checks the user's rights again, because they may be different in this view.
static void reply_tokens(struct request *request, struct view *view)
{
    struct problem problem = {0};
    const char *name;
    size_t length;

    if (find_user(request, &name, &length, &problem) == ERROR_OK)
        problem.error = list(request, view, name, length);
    if (problem.error == ERROR_NOT_FOUND)
        problem_set(&problem, ERROR_NOT_FOUND, "there is no user named %.*s",
                    (int)(length < USER_NAME_MAX ? length : USER_NAME_MAX), name);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}

void tokens_get(struct request *request)
{
    struct problem problem = {0};
    const char *name;
    size_t length;

    if (find_user(request, &name, &length, &problem) == ERROR_OK)
        read_then(request, reply_tokens);
    else
        reply_problem(request, &problem);
}
