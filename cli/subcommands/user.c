// SPDX-License-Identifier: Apache-2.0
// curlew user: manages users and their grants. It prints a new user's token, which cannot be read
// again.
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files/file.h"
#include "base/memory.h"
#include "cli/client/grants.h"
#include "cli/client/pages.h"
#include "cli/text/source.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

static const char *const headings[] = {"user", "tokens", "changed", "grants", NULL};

static const char *login_at(struct json_object *logins, size_t index)
{
    const char *text = json_object_get_string(json_object_array_get_idx(logins, index));

    return text != NULL ? text : "";
}

// Only a terminal gets the logins, because scripts read the field as a list of grants.
static void add_grants(struct table *table, struct json_object *user)
{
    struct json_object *grants = json_member(user, "grants"), *logins = json_member(user, "logins");
    struct buffer text = {0};

    if (json_object_is_type(grants, json_type_object)) {
        json_object_object_foreach(grants, path, level) buffer_printf(
            &text, "%s%s=%s", text.length > 0 ? " " : "", path, json_object_get_string(level));
    }
    for (size_t i = 0; table->output->terminal && i < json_length(logins); i++)
        buffer_printf(&text, "%s(login %s)", text.length > 0 ? " " : "", login_at(logins, i));
    buffer_u8(&text, '\0');
    table_text(table, (const char *)text.data);
    buffer_deinit(&text);
}

static void add_user(struct table *table, struct json_object *user)
{
    table_text(table, json_text(user, "user"));
    table_number(table, json_number(user, "tokens"));
    table_moment(table, json_number(user, "mtime"));
    add_grants(table, user);
}

struct found {
    struct json_object *user;      // NULL: there is none
    char condition[ETAG_MAX + 16]; // a precondition header: the user is unchanged
};

static enum status find(struct call *call, struct found *found)
{
    struct buffer target = {0};

    target_path(&target, "/v1/users", call->operands.at[0]);
    const struct request request = {.method = "GET", .target = target_text(&target)};
    struct reply reply = {0};
    enum status status = STATUS_DONE;

    *found = (struct found){.condition = "If-None-Match: *"};
    if (client_send(&call->client, &request, &reply)) {
        found->user = json_read(reply.body.data, reply.body.length);
        snprintf(found->condition, sizeof found->condition, "If-Match: %s", reply.etag);
    } else if (reply.status != 404) {
        status = call_fail(call, &request, &reply);
    }
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}

static const char *const members[] = {"grants", "certificate", "requests_per_s"};
enum { MEMBER_COUNT = sizeof members / sizeof members[0] };

struct user_options {
    bool gone;
    const char *token_file;
    struct argument_texts logins;
    bool no_logins;
    const char *certificate;
};

static bool sets_logins(const struct user_options *options)
{
    return options->logins.count > 0 || options->no_logins;
}

static bool has_login(struct json_object *logins, const char *login)
{
    for (size_t i = 0; i < json_length(logins); i++) {
        if (strcmp(login_at(logins, i), login) == 0)
            return true;
    }
    return false;
}

// A PUT removes the members that it omits, so the body repeats them. With If-Match, logins stay
// without that. They are sent only if necessary, because they need format 20.
static struct json_object *new_body(struct json_object *grants, struct json_object *user,
                                    const struct user_options *options)
{
    struct json_object *body = json_object_new_object();

    for (size_t i = 0; i < MEMBER_COUNT; i++) {
        struct json_object *value = i == 0 ? grants : json_member(user, members[i]);
        if (value != NULL)
            json_object_object_add(body, members[i], json_object_get(value));
    }
    if (options->certificate != NULL)
        json_add_text(body, "certificate", options->certificate);
    if (options->logins.count > 0 || (options->no_logins && !json_is_null(user, "logins"))) {
        struct json_object *logins = json_object_new_array();
        for (size_t i = 0; i < options->logins.count; i++)
            json_object_array_add(logins, json_object_new_string(options->logins.at[i]));
        json_object_object_add(body, "logins", logins);
    }
    return body;
}

static bool is_as_wanted(struct json_object *user, struct json_object *body)
{
    struct json_object *has = json_member(user, "logins"), *wanted = json_member(body, "logins");
    bool same = user != NULL;

    if (wanted != NULL && json_length(has) + json_length(wanted) > 0)
        same = json_object_equal(has, wanted);
    for (size_t i = 0; i < MEMBER_COUNT && same; i++)
        same = json_object_equal(json_member(user, members[i]), json_member(body, members[i]));
    return same;
}

// Gives the user the token of the body, unless it has that token already.
static enum status confirm_token(struct call *call, struct json_object *body)
{
    struct json_object *token = json_object_new_object();
    struct reply reply = {0};

    json_add_text(token, "user", call->operands.at[0]);
    json_add_text(token, "token", json_text(body, "token"));
    enum status status = token_register(call, token, &reply);
    json_object_put(token);
    reply_deinit(&reply);
    return status == STATUS_DONE ? STATUS_DONE : STATUS_UNKNOWN; // the user exists
}

// Writes the user. The request has no Idempotency-Key, so if its reply is lost, the retry fails its
// precondition. That counts as success if the user has the wanted state. Another client may have
// written that state, so the token is confirmed.
static enum status set(struct call *call, const char *target, struct json_object *body,
                       const struct found *before)
{
    const char *text = json_object_to_json_string_ext(body, JSON_C_TO_STRING_PLAIN);
    const struct request request = {.method = "PUT",
                                    .target = target,
                                    .body = text,
                                    .length = strlen(text),
                                    .headers = {before->condition},
                                    .secret = true};
    struct reply reply = {0};
    struct found now = {0};
    enum status status = STATUS_DONE;

    bool done = client_send(&call->client, &request, &reply);
    if (!done && strcmp(problem_slug(&reply).text, "precondition-failed") != 0) {
        status = call_fail(call, &request, &reply);
    } else if (!done && find(call, &now) != STATUS_DONE) {
        status = STATUS_UNKNOWN;
    } else if (!done && !is_as_wanted(now.user, body)) {
        status = complain(STATUS_CONFLICT,
                          "another client has changed user %s in the meantime; that change is kept",
                          call->operands.at[0]);
    } else if (!done && !json_is_null(body, "token")) {
        status = confirm_token(call, body);
    }
    json_object_put(now.user);
    reply_deinit(&reply);
    return status;
}

// Returns whether the file contains the caller's own token. --token-file is easily mistaken for a
// login option.
static bool has_own_token(const struct call *call, const char *file)
{
    const char *own = call->settings.token;
    struct buffer text = {0};

    bool has = own != NULL && access(file, R_OK) == 0 && source_read_file(file, &text) &&
               text.length > 0 && memmem(text.data, text.length, own, strlen(own)) != NULL;
    buffer_deinit(&text);
    return has;
}

static enum status complain_of_rename(const char *file, const char *part)
{
    const char *reason = strerror(errno);

    return complain(STATUS_OUTPUT, "%s: %s; the token is in %s", file, reason,
                    access(part, F_OK) == 0 ? part : file);
}

// Creates the user. With `file`, the token is first flushed to a temporary file, which is renamed
// once the user exists.
static enum status make(struct call *call, const char *target, struct json_object *body,
                        const struct found *found, const char *file)
{
    char token[TOKEN_MAX];

    token_make(token);
    json_add_text(body, "token", token);
    if (file == NULL) {
        enum status status = set(call, target, body, found);
        if (status == STATUS_DONE)
            puts(token);
        return status;
    }
    if (has_own_token(call, file))
        return complain(
            STATUS_USAGE,
            "%s has your own token; --token-file names the file for the new user's token", file);
    char *part = memory_format("%s.XXXXXX", file);
    int opened = mkstemp(part);
    bool written = opened >= 0 && dprintf(opened, "%s\n", token) > 0 && fsync(opened) == 0 &&
                   file_flush_name(part);
    enum status status = written ? set(call, target, body, found) : complain_of_file(file);
    if (status == STATUS_UNKNOWN)
        notify("if the user was created, its token is in %s", part);
    else if (status == STATUS_DONE && !file_commit(opened, part, file))
        status = complain_of_rename(file, part);
    else if (status != STATUS_DONE && opened >= 0)
        unlink(part);
    if (opened >= 0)
        close(opened);
    free(part);
    return status;
}

static void report_removed_logins(const struct call *call, struct json_object *old,
                                  struct json_object *logins)
{
    for (size_t i = 0; logins != NULL && i < json_length(old); i++) {
        if (!has_login(logins, login_at(old, i)))
            notify("%s the login %s of user %s", call->common.dry_run ? "would remove" : "removed",
                   login_at(old, i), call->operands.at[0]);
    }
}

static void report_removed(const struct call *call, struct json_object *user,
                           struct json_object *body)
{
    struct json_object *old = json_member(user, "grants"), *grants = json_member(body, "grants");

    report_removed_logins(call, json_member(user, "logins"), json_member(body, "logins"));
    if (!json_object_is_type(old, json_type_object))
        return;
    json_object_object_foreach(old, path, level)
    {
        if (json_is_null(grants, path))
            notify("%s the grant %s=%s of user %s",
                   call->common.dry_run ? "would remove" : "removed", path,
                   json_object_get_string(level), call->operands.at[0]);
    }
}

// Creates or changes the user. Skips a write that would change nothing, unless it was confirmed at
// a prompt, because each write ends the user's access to the earlier history.
static enum status change(struct call *call, const char *target, const struct user_options *options)
{
    const char *name = call->operands.at[0], *token_file = options->token_file;
    bool has_grants = call->operands.count > 1;
    struct json_object *grants = grants_read(call->operands.at + 1);
    bool has_tokens = strcmp(name, "anonymous") != 0;
    struct found found;
    struct stat file;

    if (grants == NULL)
        return STATUS_USAGE;
    enum status status = find(call, &found);
    struct json_object *body =
        new_body(has_grants ? grants : json_member(found.user, "grants"), found.user, options);
    if (status == STATUS_DONE && found.user == NULL && !has_grants)
        status =
            complain(STATUS_NO, "there is no user named %s; to create it, give its grants", name);
    if (status == STATUS_DONE &&
        !call_permits(call, false, "%s user %s", found.user != NULL ? "change" : "make", name))
        status = call_declined(call);
    else if (status == STATUS_DONE && found.user == NULL && has_tokens)
        status = make(call, target, body, &found, token_file);
    else if (status == STATUS_DONE && (call_asks(call, false) || !is_as_wanted(found.user, body)))
        status = set(call, target, body, &found);
    if (status == STATUS_DONE)
        report_removed(call, found.user, body);
    bool keeps_token = token_file != NULL && stat(token_file, &file) == 0 && file.st_size > 0;
    if (status == STATUS_DONE && found.user != NULL && has_grants && has_tokens && !keeps_token)
        notify(
            "user %s exists, so it gets these grants but no new token; `curlew token %s` creates "
            "one",
            name, name);
    json_object_put(body);
    json_object_put(grants);
    json_object_put(found.user);
    return status;
}

static void print_user(const struct call *call, struct json_object *user)
{
    struct json_object *logins = json_member(user, "logins");

    grants_print(json_member(user, "grants"));
    for (size_t i = 0; call->output.terminal && i < json_length(logins); i++) {
        fputs("login\t", stdout);
        output_text(login_at(logins, i), strlen(login_at(logins, i)));
        putchar('\n');
    }
}

static enum status show(struct call *call, const char *name)
{
    struct found found;

    enum status status = find(call, &found);
    struct json_object *user = found.user;
    if (status != STATUS_DONE)
        return status;
    if (user == NULL)
        fprintf(stderr, "curlew: there is no user named %s; `curlew user` lists the users\n", name);
    else if (call->common.json)
        json_print(user);
    else
        print_user(call, user);
    json_object_put(user);
    return user != NULL ? STATUS_DONE : STATUS_NO;
}

static enum status delete_user(struct call *call, const char *target, const char *name)
{
    const struct request request = {.method = "DELETE", .target = target};
    struct reply reply = {0};

    if (!call_permits(call, false, "delete user %s and its tokens", name))
        return call_declined(call);
    enum status status = call_send(call, &request, &reply);
    reply_deinit(&reply);
    return status;
}

// The change has succeeded, so a failure of this request is not reported.
static void report_open_node(struct call *call)
{
    const struct request request = {.method = "GET", .target = "/v1/cluster"};
    struct json_object *cluster = NULL;
    struct reply reply = {0};

    if (client_send_to(&call->client, call->client.at, &request, &reply))
        cluster = json_read(reply.body.data, reply.body.length);
    struct json_object *nodes = json_member(cluster, "members");
    for (size_t i = 0; i < json_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);
        if (strcmp(json_text(node, "access"), "open") != 0)
            continue;
        notify(
            "node %u is open, so its clients may read and write everything without a token; to "
            "enforce grants, start all nodes with --access closed",
            (unsigned)json_number(node, "id"));
        break;
    }
    json_object_put(cluster);
    reply_deinit(&reply);
}

// Returns what is wrong with the options, or NULL.
static const char *find_mistake(const struct user_options *options, int operands)
{
    const char *file = options->token_file, *subject = options->certificate;
    bool can_change = !options->gone && operands > 0;

    if (subject != NULL && (!can_change || subject[0] == '\0'))
        return "--certificate needs a subject and the name of a user, and excludes --delete";
    if (sets_logins(options) && (!can_change || (options->no_logins && options->logins.count > 0)))
        return "--login and --no-logins need the name of a user, and exclude each other and "
               "--delete";
    for (size_t i = 0; i < options->logins.count; i++) {
        if (strstr(options->logins.at[i], ",sasl:") != NULL)
            return "--login takes one login; repeat it for several";
    }
    if (options->gone && operands != 1)
        return "--delete takes the name of one user, and no grants";
    if (file != NULL && (options->gone || operands < 2 || file[strspn(file, "-")] == '\0'))
        return "--token-file takes the name of a file, and needs a user with grants";
    return NULL;
}

enum status subcommand_user(struct call *call)
{
    struct user_options options = {0};
    bool widen = false;
    const struct argument rows[] = {
        {0, "delete", ARGUMENT_FLAG, &options.gone, NULL, "delete the user and its tokens"},
        {0, "token-file", ARGUMENT_TEXT, &options.token_file, "FILE",
         "write the token of a new user to FILE; if the user exists, FILE is not changed"},
        {0, "login", ARGUMENT_TEXTS, &options.logins, "LOGIN",
         "replace the user's logins, such as sasl:super; can be repeated"},
        {0, "no-logins", ARGUMENT_FLAG, &options.no_logins, NULL, "remove the user's logins"},
        {0, "certificate", ARGUMENT_TEXT, &options.certificate, "SUBJECT",
         "replace the subject of the user's certificate, such as CN=web"},
        {0, "widen", ARGUMENT_FLAG, &widen, NULL,
         "go on if clients that lose this user get more rights without one"},
        {0},
    };
    struct buffer target = {0};
    enum status status;

    if (!call_begin(call, rows, 0, -1, &status))
        return status;
    char *const *at = call->operands.at;
    bool changes = call->operands.count > 1 || sets_logins(&options) || options.certificate != NULL;
    const char *mistake = find_mistake(&options, call->operands.count);
    if (mistake != NULL)
        return complain(STATUS_USAGE, "%s", mistake);
    if (options.token_file != NULL && !output_may_replace(options.token_file))
        return STATUS_OUTPUT;
    if (call->operands.count == 0)
        return pages_print(call, "/v1/users", "users", headings, add_user);
    target_path(&target, "/v1/users", at[0]);
    buffer_text(&target, widen ? "?widen" : "");
    if (options.gone)
        status = delete_user(call, target_text(&target), at[0]);
    else if (!changes)
        status = show(call, at[0]);
    else
        status = change(call, target_text(&target), &options);
    if (status == STATUS_DONE && (options.gone || changes))
        report_open_node(call);
    buffer_deinit(&target);
    return status;
}
