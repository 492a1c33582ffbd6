// SPDX-License-Identifier: Apache-2.0
// curlew watch: prints a line for each change, or starts the agent that keeps a file and runs a
// command.
#include <string.h>
#include <unistd.h>

#include "cli/jobs/agent.h"
#include "cli/jobs/report.h"
#include "cli/client/pages.h"
#include "cli/client/stream.h"
#include "cli/client/subtree.h"
#include "cli/client/target.h"
#include "cli/subcommands/changes.h"
#include "cli/subcommands/subcommands.h"

enum { DELAY_MAX_MS = 86400000 };

// ---- The members of a group ---------------------------------------------------------------------

struct members {
    struct call *call;
    bool past_top; // a snapshot begins with the group's own znode, which is not a member
    bool begun;    // a change, a warning or the "no members" message was printed
};

// Prints existing members as if they had just joined.
static bool take_event(void *context, struct json_object *event)
{
    struct members *members = context;
    const struct call *call = members->call;
    const char *kind = json_text(event, "event");

    pages_report_denied(event);
    members->begun |= json_member(event, "denied") != NULL;
    if (strcmp(kind, "reset") == 0) {
        notify("changes are missing here; the current members follow");
        members->past_top = false;
    } else if (strcmp(kind, "bookmark") == 0 && !members->begun) {
        notify("%s has no members yet", call->operands.at[0]);
        members->begun = true;
    } else if (strcmp(kind, "snapshot") == 0) {
        if (members->past_top) {
            struct json_object *time = json_member(json_member(event, "stat"), "ctime");
            json_object_object_add(event, "time", json_object_get(time));
            json_add_text(event, "event", "created");
        }
        members->past_top = true;
    }
    members->begun |= changes_mark(json_text(event, "event")) != NULL;
    changes_print(call, event, false);
    return output_flush();
}

static enum status follow_members(struct call *call, const char *path)
{
    struct members members = {.call = call};
    struct buffer target = {0};

    target_path(&target, "/v1/watch", path);
    buffer_text(&target, "?recursive&initial");
    if (call->output.terminal || call->common.json)
        buffer_text(&target, "&data");
    const struct stream stream = {
        .target = target_text(&target), .event = take_event, .context = &members, .lasting = true};
    enum status status = stream_follow(call, &stream);
    buffer_deinit(&target);
    return status;
}

// ---- Options ------------------------------------------------------------------------------------

// Returns what is wrong with the options, or NULL.
static const char *find_mistake(const struct agent_options *options, bool is_agent, bool recursive)
{
    const char *into = options->into;

    if (options->object && (options->group || recursive || options->least != 0))
        return "--object excludes --group, -r and --least";
    if (options->object && into == NULL && options->command[0] == NULL)
        return "--object needs --into or a command; `-- cat` prints each object";
    if (is_agent && recursive)
        return "-r excludes a command, --into and --filter; --object follows a subtree";
    if (!is_agent && (options->settle_ms != 0 || options->spread_ms != 0 || options->least != 0))
        return "--settle, --spread and --least need --into or a command";
    if (options->apply_old && (into == NULL || options->command[0] == NULL))
        return "--apply-old needs --into and a command";
    if (options->report != NULL && (into == NULL || options->group))
        return "--report needs --into, and excludes --group";
    if (options->settle_ms > DELAY_MAX_MS || options->spread_ms > DELAY_MAX_MS)
        return "--settle and --spread can be at most 1d";
    if (options->least < 0)
        return "--least cannot be negative";
    if ((into != NULL && into[0] == '\0') ||
        (options->filter != NULL && options->filter[0] == '\0'))
        return "--into or --filter is empty: is a variable not set?";
    if (into != NULL && strcmp(into, "-") == 0)
        return "--into takes a file; `curlew watch PATH cat` prints each value";
    return NULL;
}

static enum status run_agent(struct call *call, const struct agent_options *options)
{
    struct report report;

    if (options->report == NULL)
        return agent_run(call, options, NULL);
    report_start(&report, call, options);
    _exit((int)agent_run(call, options, &report)); // threads still use the call
}

enum status subcommand_watch(struct call *call)
{
    struct agent_options options = {0};
    bool recursive = false;
    const struct argument rows[] = {
        {'r', "recursive", ARGUMENT_FLAG, &recursive, NULL,
         "also print changes of all znodes below PATH"},
        {0, "group", ARGUMENT_FLAG, &options.group, NULL,
         "watch a group; its value has one line per member"},
        {0, "object", ARGUMENT_FLAG, &options.object, NULL,
         "watch a subtree; its value is one JSON object"},
        {0, "into", ARGUMENT_TEXT, &options.into, "FILE",
         "keep the value in FILE; run CMD after each update"},
        {0, "filter", ARGUMENT_TEXT, &options.filter, "CMD",
         "pipe the value through this shell command first"},
        {0, "settle", ARGUMENT_DURATION, &options.settle_ms, "TIME",
         "wait until nothing has changed for this long"},
        {0, "spread", ARGUMENT_DURATION, &options.spread_ms, "TIME",
         "delay each update by a random part of this time"},
        {0, "least", ARGUMENT_NUMBER, &options.least, "N",
         "ignore a value with fewer than N lines or members"},
        {0, "apply-old", ARGUMENT_FLAG, &options.apply_old, NULL,
         "if CMD fails, run it again for the previous contents of FILE"},
        {0, "report", ARGUMENT_TEXT, &options.report, "GROUP",
         "tell `curlew rollout GROUP` whether each update has worked"},
        {0},
    };
    enum status status;

    if (!call_parse(call, rows, 1, -1, &status))
        return status;
    options.path = call->operands.at[0];
    options.command = call->operands.at + 1;
    bool is_agent = options.into != NULL || options.filter != NULL || options.command[0] != NULL;
    const char *mistake = find_mistake(&options, is_agent, recursive);
    if (mistake != NULL)
        return complain(STATUS_USAGE, "%s", mistake);
    if ((is_agent && !subtree_check_path(options.path)) ||
        (options.report != NULL && !report_check(&options)) || !call_prepare(call))
        return STATUS_USAGE;
    // Only at a terminal, because a script may read standard error together with the changes.
    if (!is_agent && !options.group && !recursive && isatty(STDERR_FILENO) == 1)
        notify("changes below %s are not shown; add -r to see them", brief(options.path).text);
    if (!is_agent)
        return options.group ? follow_members(call, options.path)
                             : changes_follow(call, options.path, recursive);
    if (options.into == NULL && options.command[0] == NULL)
        notify("the output of --filter is not used; add --into FILE, or `-- cat` to print it");
    if (options.into != NULL && !output_may_replace(options.into))
        return STATUS_OUTPUT;
    if (call->common.dry_run) {
        call_permits(call, false, "follow %s", options.path);
        return STATUS_DONE;
    }
    return run_agent(call, &options);
}
