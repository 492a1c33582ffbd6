// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/client/unfinished.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/utf8.h"
#include "cli/client/target.h"
#include "storage/command/command.h"
#include "storage/command/path.h"

enum status unfinished_read(struct unfinished *change, struct call *call, const char *path)
{
    struct buffer target = {0};
    struct reply reply = {0};

    target_path(&target, "/v1/znodes", path[0] != '\0' ? path : "/");
    buffer_text(&target, "?view=unfinished");
    const struct request request = {.method = "GET", .target = target_text(&target)};
    // A cluster has no marks while one of its nodes does not know the view.
    bool fails =
        !client_send(&call->client, &request, &reply) && problem_error(&reply) != ERROR_BAD_QUERY;
    enum status status = fails ? call_fail(call, &request, &reply) : STATUS_DONE;
    *change =
        (struct unfinished){.call = call, .found = json_read(reply.body.data, reply.body.length)};
    change->possible = json_flag(change->found, "marks");
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}

static struct json_object *make_op(const char *name, const char *path, int64_t mzxid)
{
    struct json_object *op = json_object_new_object();

    json_add_text(op, "op", name);
    json_add_text(op, "path", path);
    json_add_number(op, "mzxid", mzxid);
    return op;
}

static struct json_object *make_mark(const struct unfinished *change, const char *path,
                                     int64_t mzxid)
{
    struct json_object *op = make_op("mark_unfinished", path, mzxid);

    json_add_text(op, "name", change->name);
    return op;
}

// Ends the mark of an earlier change. It is renewed first, because that change lasted until now.
static void add_ending(struct unfinished *change, const char *path, int64_t mzxid)
{
    struct json_object *end = make_op("mark_finished", path, 0);

    json_object_object_del(end, "mzxid");
    json_object_array_add(change->ending, make_mark(change, path, mzxid));
    json_object_array_add(change->ending, end);
}

// ---- Marks of earlier changes -------------------------------------------------------------------

static bool is_within(const char *path, const char *top)
{
    return path_is_within(path, strlen(path), top, strlen(top));
}

static void tell_of(struct json_object *mark, const char *consequence)
{
    const char *name = json_text(mark, "name");
    const struct shell_word path = shell_word(json_text(mark, "path"));

    notify(
        "`%s%s` is unfinished, so %s. If it has stopped, run it again, or go back with `curlew "
        "undo --to %" PRId64 " %s`",
        name[0] != '\0' ? name : "curlew rm -r ", name[0] != '\0' ? "" : path.text, consequence,
        json_number(mark, "czxid") - 1, path.text);
}

// Returns whether the mark is from an earlier run of this change.
static bool is_own(const struct unfinished *change, struct json_object *mark)
{
    const char *tag = strrchr(json_text(mark, "name"), '#');

    return strcmp(json_text(mark, "path"), change->top) == 0 && tag != NULL &&
           strcmp(tag, strrchr(change->name, '#')) == 0;
}

static enum status judge(struct unfinished *change, struct json_object *mark,
                         int64_t replaces_after)
{
    const char *path = json_text(mark, "path");
    bool is_inside = is_within(path, change->top), is_top = strcmp(path, change->top) == 0;
    bool finishes =
        is_own(change, mark) || (is_inside && json_number(mark, "czxid") > replaces_after);

    if (!finishes && is_top) {
        tell_of(mark, "nothing was changed");
        return complain(STATUS_CONFLICT,
                        "an import with other znodes can replace it only with --delete");
    }
    if (is_top) {
        change->czxid = json_number(mark, "czxid");
        change->mzxid = json_number(mark, "mzxid");
    } else if (finishes) {
        add_ending(change, path, json_number(mark, "mzxid"));
    } else if (is_inside || is_within(change->top, path)) {
        tell_of(mark, "programs do not get that subtree");
    }
    return STATUS_DONE;
}

enum status unfinished_plan(struct unfinished *change, const char *top, const char *command,
                            uint64_t identity, int64_t replaces_after)
{
    struct json_object *marks = json_member(change->found, "unfinished");
    size_t length = strnlen(command, CHANGE_NAME_MAX - strlen(" #") - 16);
    enum status status = STATUS_DONE;

    while (!utf8_valid(command, length))
        length--;
    change->name = memory_format("%.*s #%016" PRIx64, (int)length, command, identity);
    change->top = top[0] != '\0' ? top : "/";
    change->ending = json_object_new_array();
    for (size_t i = 0; i < json_length(marks) && status == STATUS_DONE; i++)
        status = judge(change, json_object_array_get_idx(marks, i), replaces_after);
    return status;
}

bool unfinished_is_superseded(const struct unfinished *change, const char *top, int64_t zxid)
{
    struct json_object *open = json_member(change->found, "unfinished");
    struct json_object *marks = json_member(change->found, "finished");

    for (size_t i = 0; i < json_length(open); i++) {
        if (strcmp(json_text(json_object_array_get_idx(open, i), "path"), top) == 0)
            return false;
    }
    for (size_t i = 0; i < json_length(marks); i++) {
        struct json_object *mark = json_object_array_get_idx(marks, i);
        if (is_within(top, json_text(mark, "path")) && json_number(mark, "mzxid") > zxid)
            return true;
    }
    return false;
}

static enum status refuse_open(const struct unfinished *change)
{
    struct json_object *open = json_member(change->found, "unfinished");

    if (json_length(open) == 0)
        return STATUS_DONE;
    tell_of(json_object_array_get_idx(open, 0), "nothing was copied");
    return STATUS_CONFLICT;
}

// A deletion leaves no finished mark, so the marks from before count too.
enum status unfinished_check_whole(const struct unfinished *before, const char *path)
{
    struct unfinished after = {0};

    enum status status = refuse_open(before);
    if (status == STATUS_DONE)
        status = unfinished_read(&after, before->call, path);
    if (status == STATUS_DONE)
        status = refuse_open(&after);
    struct json_object *finished = json_member(after.found, "finished");
    for (size_t i = 0; i < json_length(finished) && status == STATUS_DONE; i++) {
        if (json_number(json_object_array_get_idx(finished, i), "mzxid") >
            json_number(before->found, "zxid"))
            status =
                complain(STATUS_CONFLICT,
                         "a change of several transactions has ended meanwhile, so nothing was "
                         "copied; run the command again");
    }
    unfinished_deinit(&after);
    return status;
}

// ---- The mark of this change --------------------------------------------------------------------

void unfinished_encode(struct unfinished *change, struct buffer *ops, const char *before)
{
    if (!change->possible && !change->marking)
        notify(
            "this takes several transactions, so a program can get half of it. A cluster prevents "
            "that from format 21 on; see `curlew upgrade`");
    change->marking = true;
    if (!change->possible)
        return;
    buffer_text(ops, before);
    json_append(ops, make_mark(change, change->top, change->mzxid), "");
}

void unfinished_sent(struct unfinished *change, const struct reply *reply)
{
    if (!change->possible || !change->marking)
        return;
    change->has_marked = true;
    change->mzxid = strtoll(reply->zxid, NULL, 10);
    change->czxid = change->czxid != 0 ? change->czxid : change->mzxid;
}

// Completes and sends the body, and frees it.
static enum status send_ops(struct unfinished *change, struct buffer *body)
{
    struct reply reply = {0};

    buffer_text(body, "]}");
    const struct request request = {
        .method = "POST", .target = "/v1/multi", .body = body->data, .length = body->length};
    enum status status = call_send(change->call, &request, &reply);
    if (status == STATUS_DONE)
        unfinished_sent(change, &reply);
    reply_deinit(&reply);
    buffer_deinit(body);
    return status;
}

enum status unfinished_mark(struct unfinished *change)
{
    struct buffer body = {0};

    unfinished_encode(change, &body, "{\"ops\":[");
    return change->possible ? send_ops(change, &body) : STATUS_DONE;
}

enum status unfinished_end(struct unfinished *change, enum status status)
{
    struct json_object *ops = change->ending;
    struct buffer body = {0};

    if (change->mzxid != 0 && !change->marking)
        add_ending(change, change->top, change->mzxid);
    else if (change->mzxid != 0)
        json_object_array_add(ops, make_op("mark_finished", change->top, change->mzxid));
    for (size_t i = 0; i < json_length(ops) && status == STATUS_DONE; i++) {
        buffer_text(&body, i == 0 ? "{\"ops\":[" : ",");
        json_append(&body, json_object_get(json_object_array_get_idx(ops, i)), "");
    }
    if (body.length > 0)
        status = send_ops(change, &body);
    if (status != STATUS_DONE && change->has_marked)
        notify(
            "programs do not get %s until this change is finished, or you go back with `curlew "
            "undo --to %" PRId64 " %s`",
            brief(change->top).text, change->czxid - 1, shell_word(change->top).text);
    return status;
}

void unfinished_deinit(struct unfinished *change)
{
    free(change->name);
    json_object_put(change->found);
    json_object_put(change->ending);
}
