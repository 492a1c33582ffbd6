// SPDX-License-Identifier: Apache-2.0
// curlew sessions: lists the sessions, or the ephemeral znodes of one session.
#include <inttypes.h>
#include <stdio.h>

#include "cli/client/pages.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

static const char *const headings[] = {"session", "name",    "address", "since",
                                       "timeout", "tied to", "owns",    NULL};

static void add_session(struct table *table, struct json_object *session)
{
    char node[CELL_MAX] = "";

    if (json_flag(session, "bound"))
        snprintf(node, sizeof node, "node %" PRId64, json_number(session, "node"));
    table_text(table, json_text(session, "id"));
    table_text(table, json_text(session, "name"));
    table_text(table, json_text(session, "address"));
    table_moment(table, json_number(session, "ctime"));
    table_duration(table, json_number(session, "timeout_ms"));
    table_text(table, node);
    table_number(table, json_number(session, "ephemeral_count"));
}

static enum status list_owned(struct call *call, const char *id)
{
    struct buffer target = {0};

    target_path(&target, "/v1/sessions", id);
    const struct pages pages = {
        .target = target_text(&target), .member = "paths", .item = pages_print_text};
    enum status status = pages_read(call, &pages);
    buffer_deinit(&target);
    return status;
}

enum status subcommand_sessions(struct call *call)
{
    enum status status;

    if (!call_begin(call, NULL, 0, 1, &status))
        return status;
    if (call->operands.count > 0)
        return list_owned(call, call->operands.at[0]);
    return pages_print(call, "/v1/sessions", "sessions", headings, add_session);
}
