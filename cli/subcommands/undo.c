// SPDX-License-Identifier: Apache-2.0
// curlew undo: restores an earlier state of a subtree. A dry run finds the zxid and the plan. The
// changes are then made on condition that their znodes have not changed since that run.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "cli/client/target.h"
#include "cli/subcommands/changes.h"
#include "cli/subcommands/subcommands.h"

enum { STEP = 1000, SHOWN_MAX = 30, ZXID_DIGITS = 15, QUERY_MAX = 96 };
enum { LARGE = 100, PART_GAP_MS = 10000 }; // LARGE changes fill a page of the history

// ---- The value of --to --------------------------------------------------------------------------

// Returns the last millisecond of the second that the text names, so that a time from `curlew log`
// includes its change. A time without a date means today. Returns -1 for an invalid or future time.
static int64_t parse_time(const char *text)
{
    static const char *const formats[] = {"%FT%TZ", "%FT%RZ", "%FT%T", "%FT%R",
                                          "%F %T",  "%F %R",  "%T",    "%R"};
    const time_t now = time(NULL);

    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        struct tm parts;
        localtime_r(&now, &parts);
        parts.tm_sec = 0;
        parts.tm_isdst = -1;
        const char *end = strptime(text, formats[i], &parts);
        if (end == NULL || *end != '\0')
            continue;
        int day = parts.tm_mday; // to detect dates such as February 30
        time_t seconds = end[-1] == 'Z' ? timegm(&parts) : mktime(&parts);
        bool valid = parts.tm_mday == day && seconds >= 0 && seconds <= now;
        return valid ? (int64_t)seconds * 1000 + 999 : -1;
    }
    return -1;
}

// Writes the query of the dry run for the value of --to. Returns false if that is neither a zxid
// nor a time in the past.
static bool name_moment(const char *to, char query[QUERY_MAX])
{
    size_t digits = strspn(to, "0123456789");
    int64_t ago_ms = duration_parse(to);
    int64_t time_ms = ago_ms >= 0 ? (int64_t)clock_wall_ms() - ago_ms : parse_time(to);

    if (to[digits] == '\0') {
        snprintf(query, QUERY_MAX, "at=%s&dry", to);
        return digits > 0 && digits <= ZXID_DIGITS;
    }
    snprintf(query, QUERY_MAX, "time=%" PRId64 "&dry", time_ms);
    return time_ms >= 0;
}

// ---- Requests -----------------------------------------------------------------------------------

// Sends one undo request; the caller releases *answer. `final` means that all planned changes are
// already made, so a failure is ignored.
static enum status post(struct call *call, const char *query, bool final,
                        struct json_object **answer)
{
    struct buffer target = {0};
    struct reply reply = {0};
    enum status status = STATUS_DONE;

    target_path(&target, "/v1/history", call->operands.at[0]);
    buffer_printf(&target, "?%s&inexact&limit=%d", query, STEP);
    const struct request request = {.method = "POST", .target = target_text(&target)};
    bool done = call_send_to_any_release(call, &request, &reply);
    *answer = done ? json_read(reply.body.data, reply.body.length) : NULL;
    if (!call->client.in_doubt && strcmp(problem_slug(&reply).text, "bad-query") == 0)
        status =
            complain(STATUS_UNAVAILABLE, "the node is too old for undo: upgrade the nodes first");
    else if (!done && !final)
        status = call_fail(call, &request, &reply);
    if (status == STATUS_NO && strcmp(problem_slug(&reply).text, "no-node") == 0)
        notify("undo the deletion of the parent first");
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}

static int64_t count_changes(struct json_object *answer)
{
    return json_number(answer, "created") + json_number(answer, "changed") +
           json_number(answer, "deleted");
}

// Repeats the request until no changes remain. Each request makes up to STEP of them.
static enum status apply(struct call *call, struct json_object *plan)
{
    int64_t at = json_number(plan, "at"), seen = json_number(plan, "zxid"), made = 0, more;
    const char *path = call->operands.at[0];
    char query[QUERY_MAX];
    enum status status;

    snprintf(query, sizeof query, "at=%" PRId64 "&seen=%" PRId64, at, seen);
    do {
        struct json_object *answer;
        status = post(call, query, made >= count_changes(plan), &answer);
        made += more = count_changes(answer);
        json_object_put(answer);
    } while (more > 0);
    if (status != STATUS_DONE && made > 0)
        notify("%" PRId64 " changes were made; `curlew undo --to %" PRId64 " %s` makes the rest",
               made, at, brief(path).text);
    if (status == STATUS_DONE && call->output.terminal && !call->common.json)
        printf("Undone. To take this back: curlew undo --to %" PRId64 " %s\n", seen,
               brief(path).text);
    return status;
}

static void print_plan(const struct call *call, struct json_object *plan)
{
    struct json_object *paths = json_member(plan, "paths"), *events = json_member(plan, "events");
    size_t count = json_length(events);
    size_t most = call->output.terminal && !call->common.dry_run ? SHOWN_MAX : count;

    for (size_t i = 0; i < count && i < most; i++) {
        const char *path = json_object_get_string(json_object_array_get_idx(paths, i));
        printf("%s ", changes_mark(json_object_get_string(json_object_array_get_idx(events, i))));
        output_text(path, strlen(path));
        putchar('\n');
    }
    if (count > most)
        printf("and %zu more; --dry-run lists all\n", count - most);
}

// Warns if another large transaction directly precedes the change. A large import or deletion is
// several transactions, and a plan without --to covers only the last one.
static void warn_of_parts(struct call *call, struct json_object *plan)
{
    struct buffer target = {0};
    struct reply reply = {0};

    target_path(&target, "/v1/history", call->operands.at[0]);
    buffer_printf(&target, "?at=%" PRId64, json_number(plan, "at"));
    client_send(&call->client, &(struct request){.method = "GET", .target = target_text(&target)},
                &reply);
    struct json_object *page = json_read(reply.body.data, reply.body.length);
    struct json_object *changes = json_member(page, "changes");
    struct json_object *newest = changes != NULL ? json_object_array_get_idx(changes, 0) : NULL;
    if (newest != NULL && json_number(plan, "since") - json_number(newest, "time") < PART_GAP_MS &&
        json_number(json_object_array_get_idx(changes, LARGE - 1), "zxid") ==
            json_number(newest, "zxid"))
        notify(
            "a large transaction came just before this change. If both are one import or "
            "deletion, find its start with `curlew log`, and use --to");
    json_object_put(page);
    reply_deinit(&reply);
    buffer_deinit(&target);
}

static enum status follow_plan(struct call *call, struct json_object *plan, bool is_last)
{
    const char *path = call->operands.at[0];
    const time_t since = (time_t)(json_number(plan, "since") / 1000);
    char when[CELL_MAX];
    struct tm parts;

    if (json_number(plan, "at") > json_number(plan, "zxid"))
        return complain(STATUS_USAGE, "the newest zxid is %" PRId64 "; `curlew log` shows them",
                        json_number(plan, "zxid"));
    if (call->common.json)
        json_print(plan);
    else
        print_plan(call, plan);
    if (!output_flush())
        return STATUS_OUTPUT;
    if (count_changes(plan) == 0)
        return complain(STATUS_DONE, "nothing to undo at or below %s", brief(path).text);
    if (json_flag(plan, "ttl_unknown"))
        notify("deleted znodes come back as persistent ones, even if they had a ttl and expired");
    if (is_last)
        warn_of_parts(call, plan);
    if (call->common.dry_run)
        return STATUS_DONE;
    strftime(when, sizeof when, "%F %T", localtime_r(&since, &parts));
    if (!call_permits(call, true, "undo the changes of %s since %s", path, when))
        return call_declined(call);
    return apply(call, plan);
}

enum status subcommand_undo(struct call *call)
{
    const char *to = NULL;
    const struct argument rows[] = {
        {0, "to", ARGUMENT_TEXT, &to, "ZXID|TIME",
         "go back to the state after this zxid, or at this time"},
        {0},
    };
    char query[QUERY_MAX] = "last&dry";
    struct json_object *plan;
    enum status status;

    if (!call_begin(call, rows, 1, 1, &status))
        return status;
    if (call->operands.at[0][0] == '\0')
        return complain(STATUS_USAGE, "the path is empty; write / for the whole tree");
    if (to != NULL && !name_moment(to, query))
        return complain(STATUS_USAGE,
                        "--to takes a zxid from `curlew log`, or a time in the past such as 10m, "
                        "14:30 or 2026-12-24T14:30:00Z");
    status = post(call, query, false, &plan);
    if (status == STATUS_DONE)
        status = follow_plan(call, plan, to == NULL);
    json_object_put(plan);
    return status;
}
