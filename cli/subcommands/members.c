// SPDX-License-Identifier: Apache-2.0
// curlew members: lists, adds and removes the members of the cluster, and sets their preferred
// roles.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

#define MEMBERS "/v1/cluster/members"

static const char *const headings[] = {"node",  "address", "role",      "wanted",
                                       "state", "behind",  "waits for", NULL};

static void add_member(struct table *table, struct json_object *member)
{
    char name[CELL_MAX];

    snprintf(name, sizeof name, "n%" PRId64, json_number(member, "id"));
    table_text(table, name);
    table_text(table, json_text(member, "peer"));
    table_text(table, json_text(member, "role"));
    table_text(table, json_text(member, "wanted"));
    table_text(table, json_text(member, "state"));
    table_number(table, json_number(member, "lag_zxids"));
    table_text(table, json_text(member, "waiting_for"));
}

static void print_members(struct call *call, struct json_object *reply)
{
    struct json_object *members = json_member(reply, "members");
    struct table table;

    table_init(&table, &call->output, headings);
    for (size_t i = 0; i < json_length(members); i++)
        add_member(&table, json_object_array_get_idx(members, i));
    table_flush(&table);
    table_deinit(&table);
}

static enum status list(struct call *call)
{
    struct json_object *members;

    enum status status = call_fetch(call, "GET", MEMBERS, &members);
    if (status == STATUS_DONE && call->common.json)
        json_print(members);
    else if (status == STATUS_DONE)
        print_members(call, members);
    json_object_put(members);
    return status;
}

// Sends a request with the body {"NAME":"VALUE"}, or without a body if `name` is NULL.
static enum status send(struct call *call, const char *method, const char *target, const char *name,
                        const char *value)
{
    struct json_object *body = json_object_new_object();
    struct reply reply = {0};

    if (name != NULL)
        json_add_text(body, name, value);
    const char *text =
        name != NULL ? json_object_to_json_string_ext(body, JSON_C_TO_STRING_PLAIN) : NULL;
    const struct request request = {.method = method,
                                    .target = target,
                                    .body = text,
                                    .length = text != NULL ? strlen(text) : 0};
    enum status status = call_send(call, &request, &reply);
    if (status == STATUS_DONE && call->common.json)
        output_write(&call->output, reply.body.data, reply.body.length);
    json_object_put(body);
    reply_deinit(&reply);
    return status;
}

static enum status change(struct call *call, const char *what, const char *member, const char *role)
{
    struct buffer target = {0};
    bool adds = strcmp(what, "add") == 0, removes = strcmp(what, "remove") == 0;
    enum status status;

    if (role == NULL ? !adds && !removes : strcmp(what, "wish") != 0) {
        notify("usage: curlew members %s", call->subcommand->operands);
        return STATUS_USAGE;
    }
    target_path(&target, MEMBERS, member);
    if (!call_permits(call, removes, "%s %s%s%s", what, member, role != NULL ? " " : "",
                      role != NULL ? role : ""))
        status = call_declined(call);
    else if (adds)
        status = send(call, "POST", MEMBERS, "peer", member);
    else if (removes)
        status = send(call, "DELETE", target_text(&target), NULL, NULL);
    else
        status = send(call, "PUT", target_text(&target), "role", role);
    buffer_deinit(&target);
    return status;
}

enum status subcommand_members(struct call *call)
{
    enum status status;

    if (!call_begin(call, NULL, 0, 3, &status))
        return status;
    char **at = call->operands.at;
    if (call->operands.count == 0)
        return list(call);
    if (call->operands.count > 1)
        return change(call, at[0], at[1], at[2]);
    return complain(STATUS_USAGE, "usage: curlew members %s", call->subcommand->operands);
}
