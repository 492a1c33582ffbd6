// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/subcommands/complete.h"

#include <stdio.h>
#include <string.h>

#include "cli/client/call.h"
#include "cli/text/json.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

enum { WAIT_MS = 300, CHILDREN_MAX = 200 };

static void print_subcommands(const char *begin)
{
    for (const struct subcommand *subcommand = subcommands; subcommand->name != NULL;
         subcommand++) {
        if (strncmp(subcommand->name, begin, strlen(begin)) == 0)
            puts(subcommand->name);
    }
}

static void print_options(const struct subcommand *subcommand)
{
    static char name[] = "curlew", list[] = ARGUMENTS_LIST;
    char *arguments[] = {name, list, NULL};
    struct call call = {.subcommand = subcommand, .arguments = arguments};

    subcommand->run(&call);
}

static void print_children(struct json_object *nodes)
{
    for (size_t i = 0; i < json_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);
        bool parent = json_number(json_member(node, "stat"), "numChildren") > 0;
        printf("%s%s\n", json_text(node, "path"), parent ? "/" : "");
    }
}

// Builds the request for the children of the path before the last slash whose names start with the
// text after it.
static void make_target(struct buffer *target, const char *typed)
{
    const char *slash = strrchr(typed, '/');
    struct buffer directory = {0};

    buffer_append(&directory, typed, (size_t)(slash - typed));
    buffer_u8(&directory, '\0');
    target_path(target, "/v1/znodes", (const char *)directory.data);
    buffer_printf(target, "?view=children&detail=stat&limit=%d", CHILDREN_MAX);
    if (slash[1] != '\0') {
        buffer_text(target, "&match=");
        target_value(target, slash + 1);
        buffer_text(target, "*");
    }
    buffer_deinit(&directory);
}

static void print_paths(const char *cluster, const char *typed)
{
    const struct client_options options = {.wait_ms = WAIT_MS};
    struct settings settings;
    struct failure failure;
    struct buffer target = {0};
    struct reply reply = {0};
    struct client client;

    if (typed[0] != '/' || settings_load(cluster, &settings, &failure) != ERROR_OK)
        return;
    make_target(&target, typed);
    const struct request request = {
        .method = "GET", .target = target_text(&target), .silence_ms = WAIT_MS};
    client_init(&client, &settings, &options);
    if (client_send(&client, &request, &reply)) {
        struct json_object *page = json_read(reply.body.data, reply.body.length);
        print_children(json_member(page, "nodes"));
        json_object_put(page);
    }
    client_deinit(&client);
    reply_deinit(&reply);
    buffer_deinit(&target);
    settings_deinit(&settings);
}

enum status complete(char **typed)
{
    const char *cluster = NULL;

    if (freopen("/dev/null", "w", stderr) == NULL || typed[0] == NULL)
        return STATUS_DONE;
    if (typed[0][0] == '@' && typed[1] == NULL) {
        settings_list(typed[0] + 1);
        return STATUS_DONE;
    }
    if (typed[0][0] == '@')
        cluster = *typed++ + 1;
    const struct subcommand *subcommand = subcommands_find(typed[0]);
    char **last = typed;
    while (last[1] != NULL)
        last++;
    if (last == typed)
        print_subcommands(typed[0]);
    else if (subcommand != NULL && last[0][0] == '-')
        print_options(subcommand);
    else
        print_paths(cluster, last[0][0] != '\0' ? last[0] : "/");
    return STATUS_DONE;
}
