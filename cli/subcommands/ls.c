// SPDX-License-Identifier: Apache-2.0
// curlew ls: lists the names of a znode's children, and with -l their details.
#include <stdio.h>
#include <string.h>

#include "cli/client/pages.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

static const char *const headings[] = {"name",     "size",    "version", "changed",
                                       "children", "session", NULL};

static const char *name_of(struct json_object *node)
{
    const char *slash = strrchr(json_text(node, "path"), '/');

    return slash != NULL ? slash + 1 : "";
}

// Highlights znodes that have children.
static void print_coloured(void *context, struct json_object *node)
{
    const char *name = name_of(node);
    bool parent = json_number(json_member(node, "stat"), "numChildren") > 0;

    output_coloured(context, parent ? "1;34" : "", name, strlen(name));
    putchar('\n');
}

static void add_row(struct table *table, struct json_object *node)
{
    struct json_object *stat = json_member(node, "stat");

    if (json_flag(node, "denied"))
        notify("you may not read %s, so its details are shown as 0",
               brief(json_text(node, "path")).text);
    table_text(table, name_of(node));
    table_bytes(table, json_number(stat, "dataLength"));
    table_number(table, json_number(stat, "version"));
    table_moment(table, json_number(stat, "mtime"));
    table_number(table, json_number(stat, "numChildren"));
    table_text(table, json_text(stat, "ephemeralOwner"));
}

enum status subcommand_ls(struct call *call)
{
    bool details = false;
    const struct argument rows[] = {
        {'l', "long", ARGUMENT_FLAG, &details, NULL,
         "also show size, version, time of last change, number of children and session"},
        {0},
    };
    struct buffer target = {0};
    enum status status;

    if (!call_begin(call, rows, 0, 1, &status))
        return status;
    bool plain = !call->common.json && !details && !call->output.colours;
    target_path(&target, "/v1/znodes", call->operands.count > 0 ? call->operands.at[0] : "/");
    buffer_text(&target, plain ? "?view=children" : "?view=children&detail=stat");
    const struct pages names = {.target = target_text(&target),
                                .member = plain ? "children" : "nodes",
                                .item = plain ? pages_print_text : print_coloured,
                                .context = &call->output};
    if (details || call->common.json)
        status = pages_print(call, names.target, "nodes", headings, add_row);
    else
        status = pages_read(call, &names);
    buffer_deinit(&target);
    return status;
}
