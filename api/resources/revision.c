// SPDX-License-Identifier: Apache-2.0
// When a command fails with a conflict, this node has already executed the conflicting write. So
// the next attempt needs no read barrier.
#include "api/resources/revision.h"

#include "api/read.h"
#include "api/reply.h"
#include "api/submit.h"
#include "base/clock.h"

enum error revision_begin(struct request *request, struct problem *problem)
{
    return request_deadline(request, &request->deadline_ns, problem);
}

void revision_read(struct request *request, read_answer answer)
{
    request->revises = true;
    read_then(request, answer);
}

enum error revision_prepare(struct request *request, struct view *view, struct command *command,
                            struct problem *problem)
{
    struct hash128 identity;

    if (submit_prepare(request, command, problem) != ERROR_OK)
        return problem->error;
    if (command->key == NULL)
        return ERROR_MISSING;
    enum error error =
        view_key(view, command->key, command->key_length, &identity, &request->result);
    request->outcome = ERROR_OK;
    if (error != ERROR_OK || hash128_equal(identity, command->identity))
        return error;
    blob_unref(request->result);
    request->result = NULL;
    return ERROR_KEY_REUSED;
}

void revision_submit(struct request *request, struct buffer *encoded, request_step finish)
{
    struct buffer body = request->body;

    request->body = (struct buffer){0};
    submit_command(request, encoded, finish);
    request->body = body;
}

void revision_again(struct request *request)
{
    struct problem problem = {0};

    if (clock_monotonic_ns() < request->deadline_ns) {
        request_forget_submission(request);
        read_again(request, request->answer);
        return;
    }
    problem_set(&problem, ERROR_OVERLOADED,
                "every attempt until the deadline conflicted with another write to the same "
                "znodes; try again later");
    reply_problem(request, &problem);
}
