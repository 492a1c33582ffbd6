// SPDX-License-Identifier: Apache-2.0
// The format of the replicated state: the status of an upgrade, and the request to switch formats
// (edge/upgrade.h).
#include "api/resources/cluster/format.h"

#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/resources/body.h"
#include "api/handlers.h"
#include "edge/upgrade.h"

enum {
    BODY_VALUES_MAX = 40,
    SETTLE_MS = 1500, // time for all members to hear from one that has just started
};

// `asked` is the format that the request names, or 0.
static void write_upgrade(struct json_writer *json, const struct node_status *status,
                          uint32_t asked)
{
    static const char *const states[] = {[UPGRADE_FINISHED] = "finished",
                                         [UPGRADE_WAITING] = "waiting",
                                         [UPGRADE_HELD] = "held",
                                         [UPGRADE_SCHEDULED] = "scheduled"};
    struct upgrade upgrade;

    if (asked > format_frozen() && asked > status->format)
        upgrade_describe_preview(status, asked, &upgrade);
    else
        upgrade_describe(status, format_frozen(), &upgrade);
    if (status->format < format_served() && upgrade.state != UPGRADE_WAITING)
        upgrade_describe_unserved(status, &upgrade);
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

void format_write(struct json_writer *json, const struct node_status *status)
{
    write_upgrade(json, status, 0);
}

static void reply_format(struct request *request, const struct node_status *status, uint32_t asked)
{
    struct json_writer json = reply_json(request, 200);

    write_upgrade(&json, status, asked);
    json_end(&json);
}

static void answer_get(struct request *request, struct view *view)
{
    struct node_status status = {0};
    uint32_t format = view_position(view)->format;

    request->service->backend.status(request->service->backend.context, &status);
    if (format > status.format) // the apply thread updates the status only after its commit
        status.format = format;
    reply_format(request, &status, 0);
}

void format_get(struct request *request)
{
    read_then(request, answer_get);
}

// ---- The request to switch ----------------------------------------------------------------------

static enum error read_without(struct json_object *root, struct format_request *wish,
                               struct problem *problem)
{
    int64_t nodes[PAXOS_NODES_MAX];
    size_t count = 0;

    enum error error =
        json_get_numbers(root, "without", "the body", nodes, PAXOS_NODES_MAX, &count, problem);
    for (size_t i = 0; i < count && error == ERROR_OK; i++) {
        if (nodes[i] < 1 || nodes[i] > UINT16_MAX)
            return problem_set(problem, ERROR_BAD_JSON,
                               "\"without\" in the body must list node numbers, such as [3]");
        wish->without[wish->without_count++] = (uint16_t)nodes[i];
    }
    return error;
}

static enum error read_switch_request(struct json_object *root, struct format_request *wish,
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

static enum error parse(const struct request *request, struct format_request *wish,
                        struct problem *problem)
{
    static const struct body_form form = {{"format", "without"},
                                          BODY_VALUES_MAX,
                                          "the body can have only \"format\" and \"without\""};
    struct json_document *document = NULL;

    enum error error = precondition_refuse(&request->headers, problem);
    if (error == ERROR_OK)
        error = body_parse(request, &form, &document, problem);
    if (error == ERROR_OK)
        error = read_switch_request(json_root(document), wish, problem);
    json_free(document);
    return error;
}

// Refuses a request that cannot succeed, however long it waits. A request for a format that the
// cluster has passed succeeds, so that a script can be repeated. No upgrade leads to the first
// format, so that request can only mean to go back.
static enum error check_switch_request(const struct node_status *status,
                                       const struct format_request *wish, struct problem *problem)
{
    if (wish->format == FORMAT_FIRST && status->format > FORMAT_FIRST)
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

// The state of a PUT while it waits.
struct switching {
    struct format_request wish;
    bool settled; // it has already waited SETTLE_MS
    bool sent;    // the request has left this node and may still succeed, so it must not be refused
};

// Replies if the outcome is clear. Otherwise waits, and is called again.
static void ask_leader(struct request *request)
{
    struct switching *switching = request->kept;
    const struct format_request *wish = &switching->wish;
    char why[UPGRADE_DETAIL_MAX] = "there is no leader";
    struct node_status status = {0};
    struct problem problem = {0};

    request->service->backend.status(request->service->backend.context, &status);
    if (check_switch_request(&status, wish, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    bool possible = upgrade_is_possible(&status, wish, why) && status.leader != 0;
    if (wish->format <= status.format || (possible && request->query.value[QUERY_DRY])) {
        reply_format(request, &status, wish->format);
    } else if (switching->sent) {
        problem_set(
            &problem, ERROR_OUTCOME_UNKNOWN,
            "this node has not seen the switch to format %u in time, and it may still happen; some "
            "nodes may already refuse an older release; send the request again",
            wish->format);
    } else if (possible) {
        switching->sent = true;
        read_await(request, (struct read_wait){.wish = *wish}, ask_leader);
    } else if (!switching->settled) {
        switching->settled = true;
        read_sleep(request, SETTLE_MS, ask_leader);
    } else {
        problem_set(&problem, ERROR_UPGRADE_UNFINISHED,
                    "the cluster cannot switch to format %u: %s", wish->format, why);
    }
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}

void format_put(struct request *request)
{
    struct switching *switching = request_keep(request, sizeof *switching, NULL);
    struct problem problem = {0};

    if (parse(request, &switching->wish, &problem) == ERROR_OK)
        read_check_session(request, ask_leader);
    else
        reply_problem(request, &problem);
}
