// SPDX-License-Identifier: Apache-2.0
// curlew ls: the names of a znode's children; with -l also what is known of each.
#include <stdio.h>
#include <string.h>

#include "cli/pages.h"
#include "cli/target.h"
#include "cli/words/words.h"

static const char *const headings[] = {"name",     "size",    "version", "changed",
                                       "children", "session", NULL};

struct listing {
    struct call *call;
    struct table table;
};

static const char *name_of(struct json_object *node)
{
    const char *slash = strrchr(json_text(node, "path"), '/');

    return slash != NULL ? slash + 1 : "";
}

static void print_object(void *context, struct json_object *node)
{
    (void)context;
    json_print(node);
}

static void print_name(void *context, struct json_object *name)
{
    (void)context;
    output_text(json_object_get_string(name), (size_t)json_object_get_string_len(name));
    putchar('\n');
}

// What has children is worth another `ls`.
static void print_coloured(void *context, struct json_object *node)
{
    const char *name = name_of(node);
    bool parent = json_number(json_member(node, "stat"), "numChildren") > 0;

    (void)context;
    fputs(parent ? "\033[1;34m" : "", stdout);
    output_text(name, strlen(name));
    puts(parent ? "\033[0m" : "");
}

static void add_row(void *context, struct json_object *node)
{
    struct table *table = &((struct listing *)context)->table;
    struct json_object *stat = json_member(node, "stat");

    table_text(table, name_of(node));
    table_bytes(table, json_number(stat, "dataLength"));
    table_number(table, json_number(stat, "version"));
    table_moment(table, json_number(stat, "mtime"));
    table_number(table, json_number(stat, "numChildren"));
    table_text(table, json_text(stat, "ephemeralOwner"));
}

static void end_page(void *context)
{
    table_flush(&((struct listing *)context)->table);
}

enum status word_ls(struct call *call)
{
    bool details = false;
    const struct argument rows[] = {
        {'l', "long", ARGUMENT_FLAG, &details, NULL,
         "also show size, version, time of last change, number of children and session"},
        {0},
    };
    struct listing listing = {.call = call};
    struct buffer target = {0};
    enum status status;

    if (!call_begin(call, rows, 0, 1, &status))
        return status;
    bool plain = !call->common.json && !details && !call->output.colours;
    target_path(&target, "/v1/znodes", call->operands.count > 0 ? call->operands.at[0] : "/");
    buffer_text(&target, plain ? "?view=children" : "?view=children&detail=stat");
    table_init(&listing.table, &call->output, headings);
    struct pages pages = {.target = target_text(&target),
                          .member = plain ? "children" : "nodes",
                          .item = plain ? print_name : print_coloured,
                          .page_end = end_page,
                          .context = &listing};
    if (details)
        pages.item = add_row;
    if (call->common.json)
        pages.item = print_object;
    status = pages_read(call, &pages);
    table_deinit(&listing.table);
    buffer_deinit(&target);
    return status;
}
