// SPDX-License-Identifier: Apache-2.0
// curlew who: shows the holders and the queue of a lock, or the members of a group.
#include "cli/subcommands/who.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/client/pages.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

enum { WHO_MAX = 512, GATHERED_MAX = 10000 };

static const char *const queue_headings[] = {"who", "", "since", "token", "command", NULL};
static const char *const lock_headings[] = {"lock", "who", "since", "token", "waiting", NULL};

// Formats a value written by `curlew lock` like "etl-7 (pid 4711, maria)". Returns other values
// unchanged.
static const char *name_holder(struct json_object *entry, struct json_object *value,
                               char text[WHO_MAX])
{
    const char *host = json_text(value, "host"), *user = json_text(value, "user");

    if (value == NULL)
        return json_text(entry, "value");
    snprintf(text, WHO_MAX, "%s (pid %" PRId64 "%s%s)", host, json_number(value, "pid"),
             user[0] != '\0' ? ", " : "", user);
    return text;
}

static struct json_object *read_value(struct json_object *entry)
{
    struct json_object *text = json_member(entry, "value");
    struct json_object *value =
        json_read(json_object_get_string(text), (size_t)json_object_get_string_len(text));

    if (json_text(value, "host")[0] != '\0')
        return value;
    json_object_put(value);
    return NULL;
}

// gather_holder adds the JSON member `others`.
static void add_holder(struct table *table, struct json_object *entry, struct json_object *value)
{
    int64_t others = json_number(entry, "others");
    struct buffer cell = {0};
    char text[WHO_MAX];

    buffer_text(&cell, name_holder(entry, value, text));
    if (others > 0 && cell.length > 0)
        buffer_printf(&cell, " and %" PRId64 " more", others);
    else if (others > 0)
        buffer_printf(&cell, "%" PRId64 " holders", others + 1);
    table_text(table, target_text(&cell));
    buffer_deinit(&cell);
}

static void add_token(struct table *table, struct json_object *entry)
{
    int64_t token = json_number(entry, "token");

    if (token != 0)
        table_number(table, token);
    else
        table_text(table, ""); // such as the znode of a ZooKeeper client
}

// A group member's value is shown unchanged, even if it is JSON with a `host`.
static void add_entries(struct table *table, struct json_object *entries, const char *state)
{
    for (size_t i = 0; i < json_length(entries); i++) {
        struct json_object *entry = json_object_array_get_idx(entries, i),
                           *value = strcmp(state, "member") != 0 ? read_value(entry) : NULL;
        add_holder(table, entry, value);
        table_text(table, state);
        table_moment(table, json_number(entry, "ctime"));
        add_token(table, entry);
        table_text(table, json_text(value, "command"));
        json_object_put(value);
    }
}

void who_print(const struct call *call, struct json_object *list)
{
    struct table table;

    if (call->common.json) {
        json_print(list);
        return;
    }
    table_init(&table, &call->output, queue_headings);
    add_entries(&table, json_member(list, "held"), "holds");
    add_entries(&table, json_member(list, "waiting"), "waits");
    add_entries(&table, json_member(list, "members"), "member");
    table_flush(&table);
    table_deinit(&table);
}

enum status who_read(struct call *call, const char *resource, const char *path,
                     struct json_object **list)
{
    struct buffer target = {0};

    target_path(&target, resource, path);
    enum status status = call_fetch(call, "GET", target_text(&target), list);
    pages_report_denied(*list);
    buffer_deinit(&target);
    return status;
}

void who_report_holder(struct call *call, const char *path)
{
    struct json_object *list;
    char text[WHO_MAX];

    who_read(call, "/v1/locks", path, &list);
    struct json_object *held = json_member(list, "held");
    struct json_object *first = json_length(held) > 0 ? json_object_array_get_idx(held, 0) : NULL;
    struct json_object *value = first != NULL ? read_value(first) : NULL;
    notify("the job is skipped: %s has taken %s",
           first != NULL ? name_holder(first, value, text) : "another client", path);
    json_object_put(value);
    json_object_put(list);
}

// Returns whether the list has real group members. A client may have taken the lock between the two
// requests, and the API lists its entry as a member too.
static bool has_members(struct json_object *group)
{
    struct json_object *members = json_member(group, "members");

    if (json_length(members) == 0)
        return false;
    struct json_object *first = json_object_array_get_idx(members, 0);
    const char *name = strrchr(json_text(first, "path"), '/');
    return json_number(first, "token") == 0 || (name != NULL && strncmp(name, "/member-", 8) == 0);
}

static enum status print_entries(struct call *call, const char *path)
{
    struct json_object *lock, *group = NULL;

    enum status status = who_read(call, "/v1/locks", path, &lock);
    bool used =
        json_length(json_member(lock, "held")) + json_length(json_member(lock, "waiting")) > 0;
    // The root cannot be a group.
    if (status == STATUS_DONE && !used && path[strspn(path, "/")] != '\0')
        status = who_read(call, "/v1/groups", path, &group);
    bool is_group = has_members(group);
    if (status == STATUS_DONE && (used || is_group || call->common.json))
        who_print(call, is_group ? group : lock);
    if (status == STATUS_DONE && !used && !is_group &&
        (json_member(lock, "denied") != NULL || json_member(group, "denied") != NULL)) {
        status = STATUS_DENIED;
    } else if (status == STATUS_DONE && !used && !is_group && !call->common.json) {
        status = STATUS_NO;
        if (isatty(STDERR_FILENO) == 1)
            fprintf(stderr, "curlew: no client holds %s\n", path);
    }
    json_object_put(lock);
    json_object_put(group);
    return status;
}

// ---- All locks ----------------------------------------------------------------------------------

static void add_lock(struct table *table, struct json_object *lock)
{
    struct json_object *value = read_value(lock);

    table_text(table, json_text(lock, "path"));
    add_holder(table, lock, value);
    table_moment(table, json_number(lock, "ctime"));
    add_token(table, lock);
    table_number(table, json_number(lock, "waiting"));
    json_object_put(value);
}

struct overview {
    struct table table;
    struct json_object *locks; // by path: the oldest holder, with the number of `others`
};

// Prints and frees the gathered locks. Those with waiting clients come first.
static void print_gathered(struct overview *overview)
{
    for (int waited_for = 1; waited_for >= 0; waited_for--) {
        for (struct lh_entry *at = lh_table_head(json_object_get_object(overview->locks));
             at != NULL; at = lh_entry_next(at)) {
            if ((json_number(lh_entry_v(at), "waiting") > 0) == waited_for)
                add_lock(&overview->table, lh_entry_v(at));
        }
    }
    table_flush(&overview->table);
    json_object_put(overview->locks);
    overview->locks = NULL;
}

// The API lists each holder of a semaphore or a read lock, oldest first.
static void gather_holder(void *context, struct json_object *holder)
{
    struct overview *overview = context;
    const char *path = json_text(holder, "path");
    struct json_object *oldest = json_member(overview->locks, path);

    if (oldest != NULL) {
        json_add_number(oldest, "others", json_number(oldest, "others") + 1);
        return;
    }
    if (json_object_object_length(overview->locks) == GATHERED_MAX) {
        print_gathered(overview);
        overview->locks = json_object_new_object();
    }
    json_object_object_add(overview->locks, path, json_object_get(holder));
}

static enum status print_overview(struct call *call)
{
    struct overview overview = {.locks = json_object_new_object()};
    const struct pages pages = {
        .target = "/v1/locks", .member = "locks", .item = gather_holder, .context = &overview};

    table_init(&overview.table, &call->output, lock_headings);
    enum status status = pages_read(call, &pages);
    print_gathered(&overview);
    table_deinit(&overview.table);
    return status;
}

enum status subcommand_who(struct call *call)
{
    enum status status;

    if (!call_begin(call, NULL, 0, 1, &status))
        return status;
    if (call->operands.count > 0)
        return print_entries(call, call->operands.at[0]);
    if (call->output.terminal && !call->common.json)
        return print_overview(call);
    return pages_print(call, "/v1/locks", "locks", lock_headings, add_lock);
}
