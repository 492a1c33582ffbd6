// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/subcommands/changes.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cli/client/pages.h"
#include "cli/client/stream.h"
#include "cli/client/target.h"

enum { UNKNOWN_COLUMNS = 200, VALUE_COLUMNS_MIN = 16 };

const char *changes_mark(const char *kind)
{
    static const char *const marks[][2] = {{"created", "+"}, {"changed", "~"}, {"deleted", "-"}};

    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        if (strcmp(marks[i][0], kind) == 0)
            return marks[i][1];
    }
    return NULL;
}

// Returns the number of columns printed.
static int print_time(const struct call *call, int64_t ms)
{
    time_t seconds = (time_t)(ms / 1000), now = time(NULL);
    struct tm parts;
    char text[64];

    if (call->output.terminal)
        localtime_r(&seconds, &parts);
    else
        gmtime_r(&seconds, &parts);
    if (!call->output.terminal)
        strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts);
    else
        strftime(text, sizeof text, now - seconds < 12 * 3600 ? "%H:%M:%S" : "%a %d %b %H:%M:%S",
                 &parts);
    return printf("%s", text);
}

// Returns -1 if the number is missing, as it is for deleted znodes and for sizes in the history.
static int64_t number_of(struct json_object *change, const char *name)
{
    struct json_object *stat = json_member(change, "stat");
    struct json_object *number = json_member(stat != NULL ? stat : change, name);

    return number != NULL ? json_object_get_int64(number) : -1;
}

// Prints the columns for a pipe, with "-" for unknown values.
static void print_columns(int64_t version, int64_t size, const char *user)
{
    const int64_t numbers[] = {version, size};

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (numbers[i] >= 0)
            printf("\t%" PRId64, numbers[i]);
        else
            fputs("\t-", stdout);
    }
    putchar('\t');
    output_text(user[0] != '\0' ? user : "-", user[0] != '\0' ? strlen(user) : 1);
}

// Prints " = VALUE", truncated at the end of the line. Returns the number of columns left. For an
// empty or binary value, prints nothing and returns INT_MAX.
static int print_value(struct json_object *change, int used)
{
    const char *value = json_text(change, "data");

    if (value[0] == '\0' || strcmp(json_text(change, "encoding"), "utf8") != 0)
        return INT_MAX;
    int columns = output_columns();
    int room = (columns > 0 ? columns : UNKNOWN_COLUMNS) - used - printf(" = ");
    if (room < VALUE_COLUMNS_MIN) // wrap the line rather than hide a member's address
        room = VALUE_COLUMNS_MIN;
    return room - output_cut(value, strlen(value), false, room);
}

// Prints version, size and user for a terminal, or nothing if they need more than `room` columns.
static void print_details(int64_t version, int64_t size, const char *user, int room)
{
    struct buffer words = {0};

    if (version >= 0)
        buffer_printf(&words, "   version %" PRId64, version);
    if (size >= 0)
        buffer_printf(&words, ", %" PRId64 " byte%s", size, size == 1 ? "" : "s");
    if (user[0] != '\0')
        buffer_printf(&words, "   by %s", user);
    const char *text = target_text(&words);
    if (output_width(text, words.length) <= room)
        output_text(text, words.length);
    buffer_deinit(&words);
}

void changes_print(const struct call *call, struct json_object *change, bool with_zxid)
{
    const char *path = json_text(change, "path"), *mark = changes_mark(json_text(change, "event"));
    bool terminal = call->output.terminal;

    if (mark == NULL)
        return;
    if (call->common.json) {
        json_print(change);
        return;
    }
    bool gone = mark[0] == '-';
    int64_t version = gone ? -1 : number_of(change, "version");
    int64_t size = gone ? -1 : number_of(change, "dataLength");
    int used = print_time(call, json_number(change, "time"));
    used += printf(terminal ? "  %s  " : "\t%s\t", mark) + output_width(path, strlen(path));
    output_text(path, strlen(path));
    if (terminal) // `log` sets with_zxid. Its `data` is the old value, so do not show that.
        print_details(version, size, json_text(change, "user"),
                      with_zxid ? INT_MAX : print_value(change, used));
    else
        print_columns(version, size, json_text(change, "user"));
    if (with_zxid)
        printf(terminal ? "   zxid %" PRId64 : "\t%" PRId64, json_number(change, "zxid"));
    putchar('\n');
}

// ---- Following new changes ----------------------------------------------------------------------

static const char *why_missing(const char *reason)
{
    if (strcmp(reason, "access") == 0)
        return "your grants have changed, or an access list has";
    if (strcmp(reason, "cluster") == 0 || strcmp(reason, "future") == 0)
        return "the cluster was restored or replaced";
    return "there were too many to follow";
}

static bool take_event(void *context, struct json_object *event)
{
    const char *kind = json_text(event, "event");

    changes_print(context, event, false);
    pages_report_denied(event);
    if (strcmp(kind, "skipped") == 0 || strcmp(kind, "reset") == 0)
        notify("changes are missing here: %s", why_missing(json_text(event, "reason")));
    return output_flush();
}

enum status changes_follow(struct call *call, const char *path, bool recursive)
{
    struct buffer target = {0};

    target_path(&target, "/v1/watch", path);
    buffer_text(&target, recursive ? "?recursive" : "?recursive=0");
    const struct stream stream = {
        .target = target_text(&target), .event = take_event, .context = call, .lasting = true};
    enum status status = stream_follow(call, &stream);
    buffer_deinit(&target);
    return status;
}
