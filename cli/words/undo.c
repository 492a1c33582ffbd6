// SPDX-License-Identifier: Apache-2.0
// curlew undo: a subtree becomes what it was. A dry run finds the zxid and the plan. The changes are
// then made on condition that the subtree is still as that plan saw it.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "cli/target.h"
#include "cli/words/changes.h"
#include "cli/words/words.h"

enum { STEP = 1000, SHOWN_MAX = 30, ZXID_DIGITS = 15, QUERY_MAX = 96 };

// ---- The moment ----------------------------------------------------------------------------------

// The last millisecond of the second that the text names, so a time from `curlew log` includes its
// change. A time without a date is the latest one that has passed. Returns -1 for other texts.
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
        struct tm moment = parts;
        time_t seconds = end[-1] == 'Z' ? timegm(&moment) : mktime(&moment);
        if (moment.tm_mday != parts.tm_mday) // such as February 30
            return -1;
        parts.tm_mday--;
        if (seconds > now && formats[i][1] != 'F')
            seconds = mktime(&parts);
        return seconds >= 0 && seconds <= now ? (int64_t)seconds * 1000 + 999 : -1;
    }
    return -1;
}

// Writes the query of the dry run for the value of --to. False if that is no moment in the past.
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

// ---- Requests ------------------------------------------------------------------------------------

// The caller releases *answer.
static enum status post(struct call *call, const char *query, struct json_object **answer)
{
    struct buffer target = {0};
    struct reply reply = {0};

    target_path(&target, "/v1/history", call->operands.at[0]);
    buffer_printf(&target, "?%s&inexact&limit=%d", query, STEP);
    const struct request request = {.method = "POST", .target = target_text(&target)};
    enum status status = call_send(call, &request, &reply);
    *answer = status == STATUS_DONE ? json_read(reply.body.data, reply.body.length) : NULL;
    if (strcmp(problem_slug(&reply).text, "bad-query") == 0)
        status = complain(STATUS_NOBODY, "the node is too old for undo: upgrade the nodes first");
    if (strcmp(problem_slug(&reply).text, "no-node") == 0)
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

// Each request makes the next changes that are missing, until it finds none.
static enum status apply(struct call *call, struct json_object *plan)
{
    int64_t at = json_number(plan, "at"), seen = json_number(plan, "zxid"), made = 0, more;
    const char *path = call->operands.at[0];
    char query[QUERY_MAX];
    enum status status;

    do {
        struct json_object *answer;
        snprintf(query, sizeof query, "at=%" PRId64 "&seen=%" PRId64, at, seen);
        status = post(call, query, &answer);
        made += more = count_changes(answer);
        seen = json_number(answer, "zxid");
        json_object_put(answer);
    } while (more > 0 && made < count_changes(plan));
    if (status != STATUS_DONE && made > 0)
        notify("%" PRId64 " changes were made; `curlew undo --to %" PRId64 " %s` makes the rest",
               made, at, brief(path).text);
    if (status == STATUS_DONE && call->output.terminal && !call->common.json)
        printf("Undone. To take this back: curlew undo --to %" PRId64 " %s\n",
               json_number(plan, "zxid"), brief(path).text);
    return status;
}

static void print_plan(const struct call *call, struct json_object *plan)
{
    struct json_object *paths = json_member(plan, "paths"), *events = json_member(plan, "events");
    size_t count =
        json_object_is_type(events, json_type_array) ? json_object_array_length(events) : 0;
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

static enum status follow_plan(struct call *call, struct json_object *plan)
{
    const char *path = call->operands.at[0];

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
        notify("deleted znodes come back as persistent ones, even if they had a ttl");
    if (call->common.dry_run)
        return STATUS_DONE;
    if (!call_permits(call, true, "take %s back to zxid %" PRId64, path, json_number(plan, "at")))
        return call_declined(call);
    return apply(call, plan);
}

enum status word_undo(struct call *call)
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
    status = post(call, query, &plan);
    if (status == STATUS_DONE)
        status = follow_plan(call, plan);
    json_object_put(plan);
    return status;
}
