// SPDX-License-Identifier: Apache-2.0
// The line of a parent states its number of children, so a reader detects a missing line anywhere.
// The root's number includes /zookeeper, which exports leave out.
#include "cli/copy/copy_lines.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/utf8.h"
#include "cli/client/target.h"
#include "cli/copy/line_check.h"
#include "cli/text/progress.h"

#define UNREADABLE "has a value that cannot be read"
#define NO_ZNODE                                                                                   \
    "is not a znode. Expected a line like {\"path\":\"/app/name\",\"data\":\"text\"}, or an "      \
    "export of Consul or etcd. " LINE_OR_OBJECT

enum { ATTEMPTS = 3, SILENCE_MS = 12000 };

// ---- One line -----------------------------------------------------------------------------------

struct json_object *copy_line_of(const struct item *item, const char *path)
{
    struct json_object *line = json_object_new_object();

    json_add_text(line, "path", path);
    if (item->null)
        json_object_object_add(line, "data", NULL);
    else if (item->valued)
        json_add_value(line, &item->value);
    if (item->left_out != NULL)
        json_add_flag(line, item->live ? "ephemeral" : "denied");
    if (item->container)
        json_add_flag(line, "container");
    if (item->ttl_ms > 0)
        json_add_number(line, "ttl_ms", item->ttl_ms);
    if (item->sequence > 0)
        json_add_number(line, "next_sequence", item->sequence);
    if (item->acl != NULL)
        json_object_object_add(line, "acl", json_object_get(item->acl));
    return line;
}

// A line without `data`, as `curlew tree -j` prints them, says nothing about the value. A line
// without `acl` keeps the list of an earlier line for the same znode.
const char *copy_take_line(struct item *item, struct json_object *line)
{
    struct json_object *stat = json_member(line, "stat"), *acl = json_member(line, "acl");

    item->live = json_flag(line, "ephemeral") || !json_is_null(stat, "ephemeralOwner");
    if (item->live || json_flag(line, "denied"))
        item->left_out = item->live ? "it is ephemeral" : COPY_DENIED;
    if (acl != NULL) {
        json_object_put(item->acl);
        item->acl = json_object_get(acl);
    }
    item->stamp = json_number(stat, "mzxid");
    item->aversion = json_number(stat, "aversion");
    item->announced = json_number(stat, "numChildren");
    item->sequence = json_number(line, "next_sequence");
    item->ttl_ms = json_number(line, "ttl_ms");
    item->container = json_flag(line, "container");
    if (json_object_object_get_ex(line, "data", NULL))
        item->valued = item->exact = item->typed = true;
    else
        return json_flag(line, "data_omitted") ? UNREADABLE
                   ": the line omits it. Use `curlew export`"
                                               : NULL;
    if (!json_value(line, &item->value))
        return UNREADABLE ": \"data\" is not base64. Correct it, or remove \"encoding\"";
    item->null = json_is_null(line, "data") && item->value.length == 0;
    bool is_text = strcmp(json_text(line, "encoding"), "utf8") == 0;
    return is_text && !utf8_valid(item->value.data, item->value.length)
               ? "is not UTF-8. Convert the input with iconv"
               : NULL;
}

// ---- All lines ----------------------------------------------------------------------------------

static void count_children(struct copy *copy, const char *top)
{
    for (size_t i = 0; i < copy->count; i++) {
        struct item *parent = copy_parent(copy, copy->items[i].path);
        copy->items[i].children = i == 0 && top[0] == '\0' && !copy_find(copy, "/zookeeper");
        if (parent != NULL)
            parent->children++;
    }
}

void copy_print(struct copy *copy, const char *top)
{
    struct buffer path = {0};

    progress_end();
    count_children(copy, top);
    for (size_t i = 0; i < copy->count; i++) {
        const struct item *item = &copy->items[i];
        struct json_object *line = copy_line_of(item, copy_path(&path, top, item->path));
        if (i == 0 || item->children > 0) {
            json_object_object_add(line, "stat", json_object_new_object());
            json_add_number(json_member(line, "stat"), "numChildren", item->children);
        }
        json_print(line);
        json_object_put(line);
    }
    buffer_deinit(&path);
}

struct reading {
    struct copy *copy;
    const char *target;     // the destination of the copy; "": unknown
    struct foreign foreign; // without `rules` if the lines are from a node
    char *top;              // the path of the first line; NULL before it
    bool counted;           // the first line states its number of children
    bool has_keys;          // the input is from Consul or etcd
    bool quiet;             // a person is typing the input
};

// Rejects the API's pages and problem objects, although they also have a `path`.
static const char *check_line(struct json_object *line, struct json_place *place)
{
    if (!json_object_is_type(line, json_type_object) || !json_is_null(line, "nodes") ||
        !json_is_null(line, "request_id") ||
        (json_is_null(line, "path") && line_find_misnamed(line, "path") == NULL))
        return NO_ZNODE;
    if (!json_is_null(line, "value") && json_is_null(line, "data"))
        return "is not a znode: it has the unknown member \"value\". Write \"data\"";
    return line_check(line, true, place);
}

// A later line for the same znode replaces the value of an earlier one.
static const char *take_again(struct item *item, struct json_object *line, struct json_place *place)
{
    struct buffer earlier = item->value;

    item->value = (struct buffer){0};
    const char *wrong = copy_take_line(item, line);
    if (wrong == NULL && !buffer_equal(&earlier, &item->value))
        json_warn(place, "replaces the value of an earlier line for %s. Remove one of the two",
                  brief(json_text(line, "path")).text);
    buffer_deinit(&earlier);
    return wrong;
}

static const char *take_znode(struct reading *reading, struct json_object *line,
                              struct json_place *place)
{
    const char *path = json_text(line, "path");

    if (path[0] != '/' || json_has_nul(line, "path"))
        return "is not a znode: its \"path\" must begin with / and contain no NUL";
    path += path[1] == '\0';
    if (reading->top == NULL) {
        reading->top = memory_string(path);
        reading->counted = !json_is_null(json_member(line, "stat"), "numChildren");
        if (reading->target[0] != '\0' && copy_is_below(path, reading->target) &&
            strcmp(path, reading->target) != 0) {
            notify("the first line is the top of the copy, so %s becomes %s", brief(path).text,
                   reading->target);
            reading->copy->doubtful |= !reading->counted; // an export has chosen its top
        }
    }
    if (!copy_is_below(path, reading->top))
        return "is not below the znode of the first line, which is the top of the copy. Begin "
               "with a line for a common parent, such as {\"path\":\"/\"}";
    struct item *item = copy_gather(reading->copy, path + strlen(reading->top));
    reading->copy->last = reading->counted ? NULL : item->path;
    if (item->path[0] == '\0' && json_flag(line, "denied"))
        return UNREADABLE ": " COPY_DENIED;
    return item->valued && json_object_object_get_ex(line, "data", NULL)
               ? take_again(item, line, place)
               : copy_take_line(item, line);
}

// Adds one JSON value to the copy. The lines of a node are not checked, because a later release may
// add members.
static const char *take_value(void *context, struct json_object *value, struct json_place *place)
{
    struct reading *reading = context;

    if (!reading->quiet)
        progress_show("reading: %zu znodes", reading->copy->count);
    if (reading->foreign.rules == NULL)
        return place->entry == 0 ? take_znode(reading, value, place) : NO_ZNODE;
    if (reading->top == NULL && foreign_is_part(value, place)) {
        reading->has_keys = true;
        return foreign_take(&reading->foreign, value, place);
    }
    const char *wrong = reading->has_keys && !json_is_null(value, "path")
                            ? "has a path, but follows keys of Consul or etcd. Import each alone"
                            : check_line(value, place);
    return wrong != NULL ? wrong : take_znode(reading, value, place);
}

static bool read_lines(FILE *input, struct reading *reading)
{
    struct copy *copy = reading->copy;
    bool read = json_read_each(input, NULL, NO_ZNODE, take_value, reading);
    const char *top = reading->top;

    copy_sort(copy);
    if (read && top != NULL)
        count_children(copy, top);
    for (size_t i = 0; read && i < copy->count && copy->lack == NULL; i++) {
        const struct item *item = &copy->items[i];
        int64_t own = i == 0 && top != NULL && top[0] == '\0'; // 1 for /zookeeper
        if (item->children < item->announced)
            copy->lack =
                memory_format("%s%s has %" PRId64 " children, but the input has %" PRId64, top,
                              own ? "/" : item->path, item->announced - own, item->children - own);
    }
    free(reading->top);
    return read;
}

enum status copy_read_input(const char *target, const struct key_rules *rules, struct copy *copy)
{
    struct reading reading = {.copy = copy,
                              .target = target,
                              .foreign = {.copy = copy, .rules = rules},
                              .quiet = isatty(STDIN_FILENO) == 1};
    bool read = read_lines(stdin, &reading);
    enum status status = foreign_finish(&reading.foreign);

    copy->whole_keys = reading.has_keys && rules->prefix == NULL;
    if (read && !reading.has_keys && copy->count > 0 && rules->prefix != NULL)
        return complain(STATUS_USAGE,
                        "--strip-prefix is for exports of Consul and etcd. Of JSON lines, the "
                        "first is imported as PATH");
    return read ? status : STATUS_OUTPUT;
}

// ---- From a cluster -----------------------------------------------------------------------------

static bool take_bytes(void *text, const void *data, size_t length)
{
    buffer_append(text, data, length);
    progress_show("receiving: %zu MB", ((struct buffer *)text)->length / 1000000);
    return true;
}

// Parses the export and checks that it is complete, because a proxy can make a truncated reply look
// complete.
static enum status take_export(const struct buffer *text, const char *top, struct copy *copy)
{
    FILE *input = text->length > 0 ? fmemopen(text->data, text->length, "r") : NULL;

    if (input == NULL && text->length > 0)
        memory_exhausted();
    bool whole = input != NULL &&
                 read_lines(input, &(struct reading){.copy = copy, .target = ""}) &&
                 copy->count > 0 && copy->lack == NULL;
    if (input != NULL)
        fclose(input);
    for (size_t i = 0; i < copy->count && whole; i++)
        whole = copy_is_safe_path(copy->items[i].path);
    if (!whole)
        return complain(STATUS_UNAVAILABLE, "the node has sent a truncated or malformed export");
    copy->items[0].typed = top[strspn(top, "/")] != '\0'; // the root cannot be recreated
    copy->has_lists = copy->all_lists = true;
    return STATUS_DONE;
}

static enum status load(struct call *call, const char *top, bool may_be_denied, struct copy *copy)
{
    struct buffer target = {0}, text = {0};
    struct reply reply = {0};
    enum status status = STATUS_DONE;

    target_path(&target, "/v1/znodes", top);
    buffer_text(&target, "?view=tree&detail=data");
    const struct request request = {.method = "GET",
                                    .target = target_text(&target),
                                    .headers = {ACCEPT_LINES},
                                    .sink = take_bytes,
                                    .context = &text,
                                    .silence_ms = SILENCE_MS,
                                    .prompt = true};
    progress_show("waiting for the node");
    bool done = client_send(&call->client, &request, &reply);
    for (unsigned attempt = 1; !done && reply.delivered && attempt < ATTEMPTS; attempt++) {
        buffer_clear(&text);
        client_next_node(&call->client);
        done = client_send(&call->client, &request, &reply);
    }
    if (done)
        status = take_export(&text, top, copy);
    else if (may_be_denied && reply.status == 403 && reply.foreign == 0)
        copy_put(copy, "")->left_out = COPY_DENIED;
    else if (strcmp(problem_slug(&reply).text, "no-node") != 0)
        status = call_fail(call, &request, &reply);
    reply_deinit(&reply);
    buffer_deinit(&text);
    buffer_deinit(&target);
    return status;
}

enum status copy_load(struct call *call, const char *top, struct copy *copy)
{
    return load(call, top, false, copy);
}

enum status copy_load_below(struct call *call, const char *top, const char *path, struct copy *copy)
{
    char *whole = memory_format("%s%s", top, path);
    struct copy part = {0};
    enum status status = load(call, whole, true, &part);

    for (size_t i = 0; i < part.count && status == STATUS_DONE; i++) {
        char *own = memory_format("%s%s", path, part.items[i].path);
        struct item *item = copy_put(copy, own), replaced = *item;
        *item = part.items[i];
        part.items[i] = replaced;
        free(item->path);
        item->path = own;
    }
    copy_deinit(&part);
    free(whole);
    return status;
}
