// SPDX-License-Identifier: Apache-2.0
// curlew get: prints the value of a znode, byte for byte, once all of it has arrived.
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

enum status subcommand_get(struct call *call)
{
    struct buffer target = {0};
    struct reply reply = {0};
    enum status status;

    if (!call_begin(call, NULL, 1, 1, &status))
        return status;
    target_path(&target, "/v1/znodes", call->operands.at[0]);
    if (!call->common.json)
        buffer_text(&target, "?raw");
    const struct request request = {.method = "GET", .target = target_text(&target)};
    status = call_send(call, &request, &reply);
    if (status == STATUS_DONE && reply.body.length > 0)
        output_write(&call->output, reply.body.data, reply.body.length);
    output_end_line(&call->output);
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}
