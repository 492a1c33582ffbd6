// SPDX-License-Identifier: Apache-2.0
// curlew token: creates, lists and revokes a user's tokens. A new token is printed once, and cannot
// be read again.
#include <stdio.h>
#include <string.h>

#include "cli/client/grants.h"
#include "cli/client/pages.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

static const char *const headings[] = {"token", "user", "made", "ends", "label", NULL};

static void add_token(struct table *table, struct json_object *token)
{
    table_text(table, json_text(token, "id"));
    table_text(table, json_text(token, "user"));
    table_moment(table, json_number(token, "ctime"));
    if (json_is_null(token, "expires"))
        table_text(table, "never");
    else
        table_until(table, json_number(token, "expires"));
    table_text(table, json_text(token, "label"));
}

static void add_user(struct buffer *target, const char *user)
{
    if (user != NULL) {
        buffer_text(target, "?user=");
        target_value(target, user);
    }
}

static enum status list(struct call *call, const char *user)
{
    struct buffer target = {0};

    buffer_text(&target, "/v1/tokens");
    add_user(&target, user);
    enum status status = pages_print(call, target_text(&target), "tokens", headings, add_token);
    buffer_deinit(&target);
    return status;
}

static enum status revoke(struct call *call, const char *id, const char *user)
{
    struct buffer target = {0};
    struct reply reply = {0};

    if (!call_permits(call, false, "revoke token %s", id))
        return call_declined(call);
    target_path(&target, "/v1/tokens", id);
    add_user(&target, user);
    const struct request request = {.method = "DELETE", .target = target_text(&target)};
    enum status status = call_send(call, &request, &reply);
    if (status == STATUS_NO && !call->common.json)
        notify("%s`curlew token -l %s` lists the tokens of that user",
               user == NULL ? "for a token of another user, add the name: --revoke ID USER; " : "",
               user == NULL ? "USER" : user);
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}

// With `token -t 1h $UNSET >web.token`, an administrator gets a token for themselves.
static void report_owner(const struct reply *reply, int64_t ttl_ms)
{
    struct json_object *made = json_read(reply->body.data, reply->body.length);
    char time[CELL_MAX] = "";

    output_duration(ttl_ms, time);
    notify("no USER is named, so this token is for you, user %s; it expires in %s",
           json_text(made, "user"), time);
    json_object_put(made);
}

enum status token_register(struct call *call, struct json_object *body, struct reply *reply)
{
    const char *text = json_object_to_json_string_ext(body, JSON_C_TO_STRING_PLAIN);
    const struct request request = {.method = "POST",
                                    .target = "/v1/tokens",
                                    .body = text,
                                    .length = strlen(text),
                                    .secret = true};

    return call_send(call, &request, reply);
}

static enum status make(struct call *call, const char *user, const char *label, int64_t ttl_ms)
{
    struct json_object *body = json_object_new_object();
    struct reply reply = {0};
    char token[TOKEN_MAX];

    if (!call_permits(call, false, "make a token for %s", user != NULL ? user : "yourself"))
        return call_declined(call);
    token_make(token);
    json_add_text(body, "token", token);
    if (user != NULL)
        json_add_text(body, "user", user);
    if (label != NULL)
        json_add_text(body, "label", label);
    if (ttl_ms >= 0)
        json_add_number(body, "ttl_ms", ttl_ms);
    enum status status = token_register(call, body, &reply);
    if (status == STATUS_DONE)
        puts(token);
    if (status == STATUS_DONE && user == NULL)
        report_owner(&reply, ttl_ms);
    json_object_put(body);
    reply_deinit(&reply);
    return status;
}

enum status subcommand_token(struct call *call)
{
    const char *label = NULL, *revoked = NULL;
    int64_t ttl_ms = -1;
    bool listed = false;
    const struct argument rows[] = {
        {'t', "ttl", ARGUMENT_DURATION, &ttl_ms, "TIME", "how long the new token is valid"},
        {0, "label", ARGUMENT_TEXT, &label, "TEXT", "description to show in the list of tokens"},
        {'l', "list", ARGUMENT_FLAG, &listed, NULL, "list tokens instead of creating one"},
        {0, "revoke", ARGUMENT_TEXT, &revoked, "ID", "revoke this token instead of creating one"},
        {0},
    };
    enum status status;

    if (!call_begin(call, rows, 0, 1, &status))
        return status;
    const char *user = call->operands.at[0];
    if (revoked != NULL && revoked[0] == '\0')
        return complain(STATUS_USAGE,
                        "the ID after --revoke is empty; `curlew token -l` lists them");
    if (revoked == NULL && !listed && user == NULL && ttl_ms < 0)
        return complain(STATUS_USAGE,
                        "USER is missing: is a variable not set? For a token of your own, name "
                        "yourself, or give --ttl");
    if (revoked == NULL && !listed)
        return make(call, user, label, ttl_ms);
    status = revoked != NULL ? revoke(call, revoked, user) : STATUS_DONE;
    return status == STATUS_DONE && listed ? list(call, user) : status;
}
