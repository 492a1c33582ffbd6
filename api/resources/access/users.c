// SPDX-License-Identifier: Apache-2.0
// /v1/users: users and their grants. A user with admin on / can read and change all users. Every
// user can read their own record.
#include <string.h>

#include "api/access/access.h"
#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/resources/access/access_op.h"
#include "api/resources/access/grants_json.h"
#include "api/resources/access/wider_rights.h"
#include "api/handlers.h"
#include "api/resources/list_page.h"
#include "api/submit.h"
#include "storage/view/access.h"

static enum error check_name(const struct request *request, struct problem *problem)
{
    if (user_name_valid(request_path(request), request->path_length))
        return ERROR_OK;
    return problem_set(
        problem, ERROR_BAD_ARGUMENTS,
        "a user's name has up to %d lower-case letters, digits and ._-, begins with a "
        "letter or a digit, and is not \"root\"",
        USER_NAME_MAX);
}

// ---- Creating and changing ----------------------------------------------------------------------

static void write_logins(struct json_writer *json, struct logins logins)
{
    struct login login;

    if (logins.length == 0)
        return;
    json_key(json, "logins");
    json_open(json, '[');
    while (logins_next(&logins, &login))
        json_put_text(json, login.text, login.length);
    json_close(json, ']');
}

// Writes the JSON members that every PUT sets.
static void write_settings(struct json_writer *json, struct grants grants, const char *subject,
                           size_t subject_length, uint32_t requests_per_s)
{
    grants_json_write(json, grants);
    if (subject_length > 0)
        json_member_text(json, "certificate", subject, subject_length);
    if (requests_per_s > 0)
        json_member_number(json, "requests_per_s", requests_per_s);
}

static void finish_put(struct request *request)
{
    struct op_result outcome = {0};

    if (!access_open_result(request, &outcome))
        return;
    const struct access_op access = submit_last_op(request).access;
    bool created = (outcome.flags & RESULT_CREATED) != 0;
    struct json_writer json = reply_json(request, created ? 201 : 200);
    json_open(&json, '{');
    json_member_text(&json, "user", access.user, access.user_length);
    write_settings(&json, (struct grants){access.grants, access.grants_length}, access.subject,
                   access.subject_length, access.requests_per_s);
    write_logins(&json, access.logins);
    if (created && !access.chosen && outcome.access.token != 0)
        json_member_string(&json, "token", request->secret);
    json_close(&json, '}');
    json_end(&json);
    request->reply.no_store = true;
    etag_raw(request->reply.etag, outcome.access.mzxid);
}

// Reads the subject of the user's certificate. It points into the document.
static enum error take_subject(struct json_object *body, struct op *op, struct problem *problem)
{
    struct json_string_value subject = {.length = 0};
    enum json_presence presence;

    enum error error =
        json_get_string(body, "certificate", false, "the body", &subject, &presence, problem);
    if (error == ERROR_OK && subject.length > USER_SUBJECT_MAX)
        error =
            problem_set(problem, ERROR_BAD_JSON,
                        "\"certificate\" in the body is longer than %d bytes", USER_SUBJECT_MAX);
    op->access.subject = subject.text;
    op->access.subject_length = subject.length;
    return error;
}

static enum error take_rate(struct json_object *body, struct op *op, struct problem *problem)
{
    enum json_presence presence;
    int64_t rate = 0;

    enum error error =
        json_get_int64(body, "requests_per_s", "the body", &rate, &presence, problem);
    if (error == ERROR_OK && presence == JSON_VALUE && (rate < 1 || rate > RATE_MAX))
        return problem_set(problem, ERROR_BAD_JSON,
                           "\"requests_per_s\" in the body must be between 1 and %d", RATE_MAX);
    op->access.requests_per_s = (uint32_t)rate;
    return error;
}

static enum error take_logins(struct json_object *body, struct buffer *list, struct op *op,
                              struct problem *problem)
{
    struct json_string_value texts[LOGINS_MAX];
    enum json_presence presence;
    size_t count;

    enum error error =
        json_get_texts(body, "logins", "the body", texts, LOGINS_MAX, &count, &presence, problem);
    if (error != ERROR_OK)
        return error;
    for (size_t i = 0; i < count; i++) {
        const struct login login = {texts[i].text, texts[i].length};
        if (!login_valid(login))
            return problem_set(problem, ERROR_BAD_JSON,
                               "\"%.100s\" is not a login: write " LOGIN_SASL
                               " and a name of up to %d bytes, "
                               "such as sasl:super or sasl:hbase/host@REALM",
                               login.text, ACL_ID_MAX);
        if (logins_contain(op->access.logins, login))
            return problem_set(problem, ERROR_BAD_JSON, "the login \"%.100s\" is given twice",
                               login.text);
        buffer_string(list, login.text, login.length);
        op->access.logins = (struct logins){list->data, list->length};
    }
    op->access.sets_logins = presence == JSON_VALUE;
    return ERROR_OK;
}

// The memory that the op of a PUT points into.
struct put {
    struct json_document *document;
    struct buffer grants;
    struct buffer logins;
    uint8_t hash[TOKEN_HASH_BYTES];
};

static enum error parse_put(struct request *request, struct put *put, struct op *op,
                            struct problem *problem)
{
    static const struct body_form form = {
        {"grants", "token", "certificate", "requests_per_s", "logins"},
        ACCESS_VALUES_MAX,
        ACCESS_TOO_MANY};
    bool has_tokens = strcmp(request_path(request), USER_ANONYMOUS) != 0;
    enum json_presence presence;

    enum error error = body_parse(request, &form, &put->document, problem);
    if (error != ERROR_OK)
        return error;
    struct json_object *body = json_root(put->document);
    error = grants_json_read(body, "the body", &put->grants, &presence, problem);
    if (error == ERROR_OK)
        error = access_take_token(request, body, put->hash, &op->access.chosen, problem);
    if (error == ERROR_OK)
        error = take_subject(body, op, problem);
    if (error == ERROR_OK)
        error = take_rate(body, op, problem);
    if (error == ERROR_OK)
        error = take_logins(body, &put->logins, op, problem);
    if (error == ERROR_OK && !has_tokens &&
        (op->access.chosen || op->access.subject_length > 0 || put->logins.length > 0))
        error = problem_set(problem, ERROR_BAD_JSON,
                            "the user anonymous stands for clients without credentials, so it "
                            "cannot have a \"token\", \"certificate\" or \"logins\"");
    op->access.hash = has_tokens ? put->hash : NULL;
    op->access.grants = put->grants.data;
    op->access.grants_length = put->grants.length;
    return error;
}

static void submit_put(struct request *request, struct view *view)
{
    struct op op = {.type = OP_USER_PUT,
                    .access.user = request_path(request),
                    .access.user_length = request->path_length};
    struct problem problem = {0};
    struct put put = {0};

    enum error error = check_name(request, &problem);
    if (error == ERROR_OK)
        error = access_refuse_key(request, &problem);
    if (error == ERROR_OK)
        error = precondition_parse(&request->headers, &op, &problem);
    if (error == ERROR_OK)
        error = parse_put(request, &put, &op, &problem);
    if (error == ERROR_OK)
        error = wider_rights_check(request, view, &op, &problem);
    if (error == ERROR_OK)
        submit_op(request, &op, finish_put);
    else
        reply_problem(request, &problem);
    json_free(put.document);
    buffer_deinit(&put.grants);
    buffer_deinit(&put.logins);
}

void user_put(struct request *request)
{
    wider_rights_read(request, submit_put);
}

static void submit_delete(struct request *request, struct view *view)
{
    struct op op = {.type = OP_USER_DELETE,
                    .access.user = request_path(request),
                    .access.user_length = request->path_length};
    struct problem problem = {0};

    if (check_name(request, &problem) != ERROR_OK ||
        precondition_parse(&request->headers, &op, &problem) != ERROR_OK ||
        wider_rights_check(request, view, &op, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else
        submit_op(request, &op, access_finish_delete);
}

void user_delete(struct request *request)
{
    wider_rights_read(request, submit_delete);
}

// ---- Reading ------------------------------------------------------------------------------------

static void write_user(struct json_writer *json, const struct user *user, struct logins logins)
{
    json_open(json, '{');
    json_member_string(json, "user", user->name);
    write_settings(json, user->grants, user->subject, user->subject_length, user->requests_per_s);
    write_logins(json, logins);
    json_member_number(json, "ctime", user->ctime);
    json_member_number(json, "mtime", user->mtime);
    json_member_number(json, "tokens", user->token_count);
    json_close(json, '}');
}

static void reply_user(struct request *request, struct view *view)
{
    struct problem problem = {0};
    struct logins logins;
    struct user user;

    problem.error = view_user(view, request_path(request), request->path_length, &user);
    if (problem.error == ERROR_OK)
        problem.error = view_logins(view, user.id, &logins);
    if (problem.error == ERROR_NOT_FOUND)
        problem_set(&problem, ERROR_NOT_FOUND, "there is no user named %.100s",
                    request_path(request));
    if (problem.error != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    struct json_writer json = reply_json(request, 200);
    write_user(&json, &user, logins);
    json_end(&json);
    etag_raw(request->reply.etag, user.mzxid);
    reply_check_unchanged(request);
}

static bool may_see(struct request *request)
{
    struct problem problem = {0};

    if (strcmp(request->auth.principal.name, request_path(request)) == 0 ||
        access_is_admin(request))
        return true;
    access_refuse(request, "/", 1, LEVEL_ADMIN, &problem);
    reply_problem(request, &problem);
    return false;
}

void user_get(struct request *request)
{
    read_if(request, may_see, reply_user);
}

struct listing {
    struct list_page *page;
    struct view *view;
    enum error error;
};

static bool write_item(void *context, const struct user *user)
{
    struct listing *listing = context;
    struct list_page *page = listing->page;
    struct logins logins;

    listing->error = view_logins(listing->view, user->id, &logins);
    if (listing->error != ERROR_OK || !list_page_takes(page, user->name, strlen(user->name)))
        return false;
    write_user(&page->json, user, logins);
    return true;
}

static void reply_users(struct request *request, struct view *view)
{
    struct list_page *page = list_page_open(request, "users");
    struct listing listing = {.page = page, .view = view};

    enum error error =
        view_users(view, (const char *)page->after.data, page->after.length, write_item, &listing);
    list_page_close(page, error != ERROR_OK ? error : listing.error);
}

void users_get(struct request *request)
{
    list_page_read(request, reply_users);
}
