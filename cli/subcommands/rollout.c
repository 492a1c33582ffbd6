// SPDX-License-Identifier: Apache-2.0
// curlew rollout: waits until all agents that report to a group have taken the current value.
//
// Each round reads the group, and then the ETag of each watched path. That read is linearizable and
// comes last, so a report counts only if its value is still the current one.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/clock.h"
#include "cli/client/outage.h"
#include "cli/client/subtree.h"
#include "cli/client/target.h"
#include "cli/jobs/lock_entry.h"
#include "cli/subcommands/rollout_agents.h"
#include "cli/subcommands/subcommands.h"

enum {
    MAX_WAIT_MS = 60000,
    POLL_MS = 3000, // the poll of the group does not notice a change of a watched value
    SLACK_MS = 3000,
    // Each report ends a poll, and each reply has all reports. So the pause between two rounds
    // grows with the work of a round, and the load on the cluster does not.
    PAUSE_MS = 50,
    PAUSE_PER_AGENT_MS = 1,
    PAUSE_PER_PATH_MS = 5,
};

static const char *const headings[] = {"host", "state", "why", NULL};
static const char *const states[] = {
    [VERDICT_REFUSED] = "refused", [VERDICT_BEHIND] = "behind", [VERDICT_CURRENT] = "current"};

struct rollout {
    struct call *call;
    char *group;
    int64_t least, max_wait_ms;
    struct reporters reporters;
    char zxid[ZXID_MAX]; // of the group's last reply; "": read it without a poll
    struct reply reply;
    const char *asked; // the path that `reply` is about
    unsigned round;
    int64_t pause_ms;                 // before the next round
    int64_t counts[VERDICT_NONE + 1]; // by verdict
};

enum end {
    END_READ,   // all is read
    END_FAILED, // a request has failed, and `reply` says why
    END_WRONG,  // an error message was printed
    END_HIDDEN, // the same, for members that the user may not read
};

static int64_t left_ms(const struct rollout *rollout)
{
    uint64_t used_ns = clock_monotonic_ns() - rollout->call->began_ns;

    return MAX(0, rollout->max_wait_ms - (int64_t)(used_ns / NS_PER_MS));
}

// ---- Reading ------------------------------------------------------------------------------------

// A poll gets one attempt. The plain read after it handles every failure, also that of a cluster
// which was restored and does not know the zxid.
static bool ask_for_group(struct rollout *rollout)
{
    struct client *client = &rollout->call->client;
    unsigned wait_ms = (unsigned)MIN(left_ms(rollout), POLL_MS);
    struct buffer target = {0};
    bool done = false;

    rollout->asked = rollout->group;
    if (rollout->zxid[0] != '\0' && wait_ms > 0) {
        target_path(&target, "/v1/groups", rollout->group);
        buffer_printf(&target, "?wait=%ums&since=%s", wait_ms, rollout->zxid);
        const struct request poll = {
            .method = "GET", .target = target_text(&target), .silence_ms = wait_ms + SLACK_MS};
        done = client_send_to(client, client->at, &poll, &rollout->reply);
        if (!done)
            client_next_node(client);
    }
    if (!done) {
        target_path(&target, "/v1/groups", rollout->group);
        const struct request read = {.method = "GET", .target = target_text(&target)};
        done = client_send(client, &read, &rollout->reply);
    }
    snprintf(rollout->zxid, ZXID_MAX, "%s", done ? rollout->reply.zxid : "");
    buffer_deinit(&target);
    return done;
}

static enum end read_group(struct rollout *rollout)
{
    enum end end = END_READ;

    if (!ask_for_group(rollout))
        return END_FAILED;
    if (rollout->reply.status == 204)
        return END_READ;
    struct json_object *group = json_read(rollout->reply.body.data, rollout->reply.body.length);
    if (json_member(group, "denied") != NULL)
        end = complain(END_HIDDEN, "you may not read all members of %s; use a token that may",
                       brief(rollout->group).text);
    else if (!reporters_take(&rollout->reporters, json_member(group, "members")))
        end = END_WRONG;
    json_object_put(group);
    return end;
}

static void take_etag(struct watched *watched, const struct reply *reply)
{
    const char *etag = etag_without_weakness(reply->etag);

    if (etag[0] == '\0') {
        snprintf(watched->why, WHY_MAX, "the reply has no ETag; a proxy must pass on that header");
        return;
    }
    if (watched->etag[0] != '\0' && strcmp(watched->etag, etag) != 0)
        notify("%s has changed; waiting for its new value", brief(watched->path).text);
    snprintf(watched->etag, ETAG_MAX, "%s", etag);
    watched->why[0] = '\0';
}

// A path that is missing, or cannot be an object at present, is no failure: that may pass.
static bool read_etag(struct rollout *rollout, struct watched *watched)
{
    struct client *client = &rollout->call->client;
    struct reply *reply = &rollout->reply;
    struct buffer target = {0};

    rollout->asked = watched->path;
    target_path(&target, "/v1/znodes", watched->path);
    buffer_text(&target, watched->is_object ? "?view=object" : "?raw");
    struct request request = {.method = "HEAD", .target = target_text(&target)};
    bool done = client_send(client, &request, reply);
    if (!done && !problem_is_temporary(reply)) { // the reason is in the body
        request.method = "GET";
        done = client_send(client, &request, reply);
    }
    buffer_deinit(&target);
    if (done) {
        take_etag(watched, reply);
    } else if (reply->status == 404 || reply->status == 422) {
        struct json_object *problem = json_read(reply->body.data, reply->body.length);
        const char *detail = json_text(problem, "detail");
        snprintf(watched->why, WHY_MAX, "%s", detail[0] != '\0' ? detail : "it cannot be read");
        json_object_put(problem);
        return true;
    }
    return done;
}

static enum end read_round(struct rollout *rollout)
{
    struct reporters *reporters = &rollout->reporters;

    enum end end = read_group(rollout);
    if (end != END_READ)
        return end;
    rollout->round++;
    rollout->pause_ms = PAUSE_MS;
    for (size_t i = 0; i < reporters->count; i++) {
        struct watched *watched = reporters->at[i].watched;
        if (!reporters_has_left(reporters, &reporters->at[i]))
            rollout->pause_ms += PAUSE_PER_AGENT_MS;
        if (reporters->at[i].is_replaced || watched->round == rollout->round)
            continue;
        if (!read_etag(rollout, watched))
            return END_FAILED;
        watched->round = rollout->round;
        rollout->pause_ms += PAUSE_PER_PATH_MS;
    }
    reporters_replace(reporters);
    memset(rollout->counts, 0, sizeof rollout->counts);
    for (size_t i = 0; i < reporters->count; i++)
        rollout->counts[reporters_judge(reporters, &reporters->at[i])]++;
    return END_READ;
}

// ---- Printing -----------------------------------------------------------------------------------

static const char *explain(const struct reporters *reporters, const struct reporter *reporter)
{
    if (reporters_judge(reporters, reporter) == VERDICT_REFUSED)
        return reporter->error.text;
    if (reporter->watched->why[0] == '\0' && reporters_has_left(reporters, reporter))
        return "it has left the group";
    return reporter->watched->why;
}

// Returns an array of the agents that are not current.
static struct json_object *list_agents(const struct reporters *reporters)
{
    struct json_object *agents = json_object_new_array();

    for (enum verdict verdict = 0; verdict < VERDICT_CURRENT; verdict++) {
        for (size_t i = 0; i < reporters->count; i++) {
            const struct reporter *reporter = &reporters->at[i];
            if (reporters_judge(reporters, reporter) != verdict)
                continue;
            const char *why = explain(reporters, reporter);
            struct json_object *agent = json_object_new_object();
            json_add_text(agent, "host", reporter->host.text);
            json_add_text(agent, reporter->watched->is_object ? "object" : "znode",
                          reporter->watched->path);
            json_add_text(agent, "state", states[verdict]);
            if (why[0] != '\0')
                json_add_text(agent, "why", why);
            json_object_array_add(agents, agent);
        }
    }
    return agents;
}

static void print_text(const struct rollout *rollout, struct json_object *agents)
{
    const int64_t *counts = rollout->counts;
    struct table table;

    table_init(&table, &rollout->call->output, headings);
    for (size_t i = 0; i < json_length(agents); i++) {
        struct json_object *agent = json_object_array_get_idx(agents, i);
        table_text(&table, json_text(agent, "host"));
        table_coloured(&table, (int64_t)i < counts[VERDICT_REFUSED] ? COLOUR_ALARM : "",
                       json_text(agent, "state"));
        table_text(&table, json_text(agent, "why"));
    }
    table_flush(&table);
    table_deinit(&table);
    printf("%" PRId64 " current, %" PRId64 " refused, %" PRId64 " behind\n",
           counts[VERDICT_CURRENT], counts[VERDICT_REFUSED], counts[VERDICT_BEHIND]);
}

static bool is_done(const struct rollout *rollout)
{
    return rollout->counts[VERDICT_REFUSED] + rollout->counts[VERDICT_BEHIND] == 0 &&
           rollout->counts[VERDICT_CURRENT] >= rollout->least;
}

static enum status print_result(const struct rollout *rollout)
{
    struct json_object *result = json_object_new_object();
    struct json_object *agents = list_agents(&rollout->reporters);
    int64_t all = 0;

    json_object_object_add(result, "done", json_object_new_boolean(is_done(rollout)));
    for (enum verdict verdict = 0; verdict < VERDICT_NONE; verdict++) {
        json_add_number(result, states[verdict], rollout->counts[verdict]);
        all += rollout->counts[verdict];
    }
    json_object_object_add(result, "agents", agents);
    if (rollout->call->common.json)
        json_print(result);
    else
        print_text(rollout, agents);
    json_object_put(result);
    output_flush();
    if (all == 0)
        notify("no agent reports to %s; check that path, and `curlew watch --report` of the agents",
               brief(rollout->group).text);
    else if (all < rollout->least)
        notify("--least asks for %" PRId64 " agents, but %s has only %" PRId64, rollout->least,
               brief(rollout->group).text, all);
    return is_done(rollout) ? STATUS_DONE : STATUS_NO;
}

// ---- Waiting ------------------------------------------------------------------------------------

static enum status wait_for_agents(struct rollout *rollout)
{
    struct outage outage = {0};

    for (;;) {
        enum end end = read_round(rollout);
        if (end == END_WRONG || end == END_HIDDEN)
            return end == END_HIDDEN ? STATUS_DENIED : STATUS_NO;
        if (end == END_READ) {
            outage_end(&outage);
            if (is_done(rollout) || rollout->counts[VERDICT_REFUSED] > 0 || left_ms(rollout) == 0)
                return print_result(rollout);
        } else {
            rollout->zxid[0] = '\0';
            rollout->pause_ms = left_ms(rollout) > 0
                                    ? outage_pause_ms(&outage, rollout->call, &rollout->reply)
                                    : -1;
            if (rollout->pause_ms < 0)
                break;
        }
        int64_t ms = MIN(rollout->pause_ms, left_ms(rollout));
        nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000}, NULL);
    }
    enum status status =
        call_fail(rollout->call, &(struct request){.method = "GET"}, &rollout->reply);
    if (!rollout->call->common.json)
        notify("could not read %s, so the state of the agents is unknown",
               brief(rollout->asked).text);
    return outage.answered && left_ms(rollout) == 0 ? STATUS_NO : status;
}

enum status subcommand_rollout(struct call *call)
{
    struct rollout rollout = {.call = call, .least = 1, .max_wait_ms = MAX_WAIT_MS};
    const struct argument rows[] = {
        {0, "least", ARGUMENT_NUMBER, &rollout.least, "N",
         "wait for at least N agents; default: 1"},
        {'w', "max-wait", ARGUMENT_DURATION, &rollout.max_wait_ms, "TIME",
         "give up after this time; default: 1m"},
        {0},
    };
    enum status status;

    if (!call_parse(call, rows, 1, 1, &status))
        return status;
    const char *given = call->operands.at[0];
    call->start_most_ms = rollout.max_wait_ms;
    if (rollout.least < 1)
        return complain(STATUS_USAGE,
                        "--least must be 1 or more, because a missing group has no agents either");
    if (!subtree_check_path(given) || !call_prepare(call))
        return STATUS_USAGE;
    rollout.group = lock_entry_whole_path(given);
    if (rollout.group == NULL || strcmp(rollout.group, "/") == 0)
        status = complain(STATUS_USAGE, "%s cannot be a group: is a variable not set?",
                          brief(given).text);
    else
        status = wait_for_agents(&rollout);
    free(rollout.group);
    reporters_deinit(&rollout.reporters);
    reply_deinit(&rollout.reply);
    return status;
}
