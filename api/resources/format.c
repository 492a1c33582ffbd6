// SPDX-License-Identifier: Apache-2.0
// The format of the cluster's state: where an upgrade stands, and the request to switch (edge/upgrade.h).
#include "api/resources/format.h"

#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/resources/body.h"
#include "api/resources/handlers.h"
#include "edge/upgrade.h"

enum {
    BODY_VALUES_MAX = 40,
    SETTLE_MS = 1500, // for a member that has just started to be heard by all others
};

void format_write(struct json_writer *json, const struct node_status *status)
{
    static const char *const states[] = {[UPGRADE_FINISHED] = "finished",
                                         [UPGRADE_WAITING] = "waiting",
                                         [UPGRADE_HELD] = "held",
                                         [UPGRADE_SCHEDULED] = "scheduled"};
    struct upgrade upgrade;

    upgrade_describe(status, format_frozen(), &upgrade);
    json_open(json, '{');
    json_member_number(json, "format", status->format);
    json_member_string(json, "state", states[upgrade.state]);
    json_known_number(json, "next_format", upgrade.next, upgrade.next != 0);
    json_known_number(json, "switch_in_ms", upgrade.switch_in_ms,
                      upgrade.state == UPGRADE_SCHEDULED);
    json_member_boolean(json, "preview",
                        (upgrade.next != 0 ? upgrade.next : status->format) > format_frozen());
    json_member_string(json, "detail", upgrade.detail);
    json_close(json, '}');
}

static void reply_format(struct request *request, const struct node_status *status)
{
    struct json_writer json = reply_json(request, 200);

    format_write(&json, status);
    json_end(&json);
}

void format_get(struct request *request)
{
    struct node_status status = {0};
    struct live_view view;

    if (!read_begin(request, &view))
        return;
    uint32_t format = view_position(view.view)->format;
    read_end(request, &view);
    request->service->backend.status(request->service->backend.context, &status);
    if (format > status.format) // the apply thread tells the node after its commit
        status.format = format;
    reply_format(request, &status);
}

// ---- The request to switch -----------------------------------------------------------------------

static enum error read_without(struct json_object *root, struct format_wish *wish,
                               struct problem *problem)
{
    int64_t nodes[PAXOS_NODES_MAX];
    size_t count = 0;

    enum error error =
        json_get_numbers(root, "without", "the body", nodes, PAXOS_NODES_MAX, &count, problem);
    for (size_t i = 0; i < count && error == ERROR_OK; i++) {
        if (nodes[i] < 1 || nodes[i] > UINT16_MAX)
            return problem_set(problem, ERROR_BAD_JSON,
                               "\"without\" of the body must list numbers of nodes, such as [3]");
        wish->without[wish->without_count++] = (uint16_t)nodes[i];
    }
    return error;
}

static enum error read_wish(struct json_object *root, struct format_wish *wish,
                            struct problem *problem)
{
    enum json_presence presence;
    int64_t format = 0;

    enum error error = json_get_int64(root, "format", "the body", &format, &presence, problem);
    if (error != ERROR_OK)
        return error;
    if (format < FORMAT_FIRST || format > FORMAT_NEWEST)
        return problem_set(problem, ERROR_BAD_JSON,
                           "\"format\" of the body must be a format that this node knows: %d to %d",
                           FORMAT_FIRST, FORMAT_NEWEST);
    wish->format = (uint32_t)format;
    return read_without(root, wish, problem);
}

static enum error parse(const struct request *request, struct format_wish *wish,
                        struct problem *problem)
{
    static const struct body_form form = {
        {"format", "without"}, BODY_VALUES_MAX, "the body has \"format\" and \"without\""};
    struct json_document *document = NULL;

    enum error error = precondition_refuse(&request->headers, problem);
    if (error == ERROR_OK)
        error = body_parse(request, &form, &document, problem);
    if (error == ERROR_OK)
        error = read_wish(json_root(document), wish, problem);
    json_free(document);
    return error;
}

// Refuses what no waiting can make right.
static enum error check_wish(const struct node_status *status, const struct format_wish *wish,
                             struct problem *problem)
{
    if (wish->format < status->format)
        return problem_set(
            problem, ERROR_BAD_ARGUMENTS,
            "the cluster uses format %u and cannot go back to %u; only a backup from "
            "before the switch has that format",
            status->format, wish->format);
    for (size_t i = 0; i < wish->without_count && wish->format > status->format; i++) {
        if (node_status_member(status, wish->without[i]) == NULL)
            return problem_set(problem, ERROR_NO_MEMBER,
                               "\"without\" names node %u, which is not a member",
                               (unsigned)wish->without[i]);
    }
    return ERROR_OK;
}

// A wish that has left this node may still be granted, so only a request that never sent it can be refused.
static void ask_leader(struct request *request, const struct node_status *status,
                       const struct format_wish *wish)
{
    struct problem problem = {0};
    char why[UPGRADE_DETAIL_MAX] = "there is no leader";
    bool possible = upgrade_is_possible(status, wish, why) && status->leader != 0;

    if (request->read_waited && request->read.wish.format != 0)
        problem_set(&problem, ERROR_OUTCOME_UNKNOWN,
                    "this node has not seen the switch to format %u in time, and it may still "
                    "happen; some nodes may already refuse an older release; ask again",
                    wish->format);
    else if (possible && request->query.value[QUERY_DRY])
        reply_format(request, status);
    else if (possible)
        read_until_format(request, wish);
    else if (!read_has_paused(request))
        read_pause(request, SETTLE_MS);
    else
        problem_set(&problem, ERROR_UPGRADE_UNFINISHED,
                    "the cluster cannot switch to format %u: %s", wish->format, why);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}

void format_put(struct request *request)
{
    struct node_status status = {0};
    struct format_wish wish = {0};
    struct problem problem = {0};

    if (parse(request, &wish, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    if (!read_admit(request))
        return;
    request->service->backend.status(request->service->backend.context, &status);
    if (check_wish(&status, &wish, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else if (wish.format == status.format)
        reply_format(request, &status);
    else
        ask_leader(request, &status, &wish);
}
