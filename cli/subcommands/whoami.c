// SPDX-License-Identifier: Apache-2.0
// curlew whoami: shows the current user and its permissions.
#include <stdio.h>

#include "cli/client/grants.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

static void print_identity(struct json_object *identity)
{
    const char *user = json_text(identity, "user"), *path = json_text(identity, "path");
    const char *because = json_text(identity, "because");

    if (path[0] == '\0') {
        puts(user[0] != '\0' ? user : "nobody in particular");
        grants_print(json_member(identity, "grants"));
        return;
    }
    printf("%s\t%s", path, json_text(identity, "may"));
    if (because[0] != '\0')
        printf("\tgrant on %s", because);
    putchar('\n');
}

enum status subcommand_whoami(struct call *call)
{
    struct buffer target = {0};
    struct json_object *identity;
    enum status status;

    if (!call_begin(call, NULL, 0, 1, &status))
        return status;
    buffer_text(&target, "/v1/whoami");
    if (call->operands.count > 0) {
        buffer_text(&target, "?path=");
        target_value(&target, call->operands.at[0]);
    }
    status = call_fetch(call, "GET", target_text(&target), &identity);
    if (status == STATUS_DONE && call->common.json)
        json_print(identity);
    else if (status == STATUS_DONE)
        print_identity(identity);
    json_object_put(identity);
    buffer_deinit(&target);
    return status;
}
