// SPDX-License-Identifier: Apache-2.0
// Hands leadership over to a chosen node, for example before maintenance on the leader's machine,
// or to bring the leader closer to its clients.
#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/resources/body.h"
#include "api/handlers.h"

enum { BODY_VALUES_MAX = 20 };

static enum error parse(const struct request *request, uint16_t *node, struct problem *problem)
{
    static const struct body_form form = {{"id"}, BODY_VALUES_MAX, "the body can have only \"id\""};
    struct json_document *document = NULL;
    enum json_presence presence;
    int64_t id = 0;

    enum error error = body_parse(request, &form, &document, problem);
    if (error == ERROR_OK)
        error = json_get_int64(json_root(document), "id", "the body", &id, &presence, problem);
    json_free(document);
    if (error == ERROR_OK && (id < 1 || id > UINT16_MAX))
        return problem_set(problem, ERROR_BAD_JSON,
                           "\"id\" in the body must be the number of the node that should lead");
    *node = (uint16_t)id;
    return error;
}

// Checks whether `node` can lead. Temporary obstacles are reported only after the wait, because
// they may clear up.
static enum error check_candidate(const struct node_status *status, uint16_t node, bool waited,
                                  struct problem *problem)
{
    const struct member_status *member = node_status_member(status, node);

    if (member == NULL)
        return problem_set(problem, ERROR_NO_MEMBER,
                           "there is no member n%u; GET /v1/cluster/members lists the members",
                           (unsigned)node);
    if (member->spare)
        return problem_set(problem, ERROR_NOT_LEVEL, "n%u is a spare, and only voters can lead",
                           (unsigned)node);
    if (!waited)
        return ERROR_OK;
    if (status->leader == 0)
        return ERROR_NO_LEADER;
    if (member->reason[0] != '\0')
        return problem_set(problem, ERROR_NOT_LEVEL, "n%u cannot lead now: %s", (unsigned)node,
                           member->reason);
    return problem_set(
        problem, ERROR_NOT_LEVEL,
        "n%u did not catch up with n%u in time; try again when there are fewer writes",
        (unsigned)node, (unsigned)status->leader);
}

static void reply_leader(struct request *request, uint16_t leader)
{
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_number(&json, "id", leader);
    json_close(&json, '}');
    json_end(&json);
}

// The state of the request while it waits.
struct transfer {
    uint16_t node;
    bool waited; // it has already waited for that node to lead
};

// Replies if the outcome is clear. Otherwise waits, and is called again.
static void hand_over(struct request *request)
{
    struct transfer *transfer = request->kept;
    struct node_status status = {0};
    struct problem problem = {0};

    request->service->backend.status(request->service->backend.context, &status);
    if (status.leader == transfer->node) {
        reply_leader(request, transfer->node);
        return;
    }
    problem.error = check_candidate(&status, transfer->node, transfer->waited, &problem);
    transfer->waited = true;
    if (problem.error == ERROR_OK)
        read_await(request, (struct read_wait){.leader = transfer->node}, hand_over);
    else
        reply_problem(request, &problem);
}

void leader_put(struct request *request)
{
    struct transfer *transfer = request_keep(request, sizeof *transfer, NULL);
    struct problem problem = {0};

    if (precondition_refuse(&request->headers, &problem) == ERROR_OK &&
        parse(request, &transfer->node, &problem) == ERROR_OK)
        read_check_session(request, hand_over);
    else
        reply_problem(request, &problem);
}
