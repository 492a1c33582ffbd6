// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/client/long_path.h"

#include <inttypes.h>
#include <string.h>

#include "base/errors.h"
#include "cli/client/target.h"

enum { BATCH_OPS = 100, BATCH_BYTES = 256 << 10 }; // well within the default limits of a multi
enum { USUAL_URL_BYTES = 8 << 10 };                // the default of --max-url-bytes

bool long_path_is_needed(const struct reply *reply)
{
    return reply->status == 414 || reply->status == 431;
}

bool long_path_try(struct client *client, const struct request *request, struct reply *reply)
{
    const struct request trial = {.method = "GET", .target = request->target};

    if (strlen(request->target) > USUAL_URL_BYTES && !client_send(client, &trial, reply) &&
        (long_path_is_needed(reply) || reply->status == 0))
        return false;
    return client_send(client, request, reply);
}

static void set_path(struct buffer *into, const char *typed)
{
    buffer_printf(into, "%s%s", typed[0] != '/' ? "/" : "", typed);
    while (into->length > 1 && into->data[into->length - 1] == '/')
        into->length--;
}

struct json_object *long_path_op(const char *name, const char *path)
{
    struct json_object *op = json_object_new_object();
    struct buffer whole = {0};

    set_path(&whole, path);
    json_add_text(op, "op", name);
    json_add_text(op, "path", target_text(&whole));
    buffer_deinit(&whole);
    return op;
}

// `ops` has operations, each followed by a comma.
static bool send_ops(struct client *client, const struct buffer *ops, struct reply *reply)
{
    struct buffer body = {0};

    buffer_printf(&body, "{\"ops\":[%.*s]}", (int)ops->length - 1, (const char *)ops->data);
    const struct request request = {
        .method = "POST", .target = "/v1/multi", .body = body.data, .length = body.length};
    bool done = client_send(client, &request, reply);
    buffer_deinit(&body);
    return done;
}

// A read that fails does not fail its multi, but has a code in its result.
static struct json_object *make_problem(struct json_object *result, struct reply *reply)
{
    struct json_object *problem = json_object_new_object();
    bool missing = strcmp(json_text(result, "code"), error_entry(ERROR_NO_NODE)->code) == 0;
    const struct error_entry *error = error_entry(missing ? ERROR_NO_NODE : ERROR_NO_AUTH);
    struct buffer text = {0};

    reply->status = error->status;
    buffer_printf(&text, "/problems/%s", error->slug);
    json_add_text(problem, "type", target_text(&text));
    json_add_number(problem, "status", error->status);
    json_add_text(problem, "code", error->code);
    buffer_clear(&text);
    buffer_printf(&text, missing ? "%s does not exist" : "the access list of %s denies reading it",
                  brief(json_text(result, "path")).text);
    json_add_text(problem, "detail", target_text(&text));
    buffer_deinit(&text);
    return problem;
}

bool long_path_send(struct client *client, struct json_object *op, struct reply *reply)
{
    struct buffer ops = {0};

    json_append(&ops, op, ",");
    bool done = send_ops(client, &ops, reply);
    buffer_deinit(&ops);
    if (!done)
        return false;
    struct json_object *answer = json_read(reply->body.data, reply->body.length);
    struct json_object *results = json_member(answer, "results");
    done = json_length(results) == 1;
    if (done) {
        struct json_object *result = json_object_array_get_idx(results, 0);
        done = json_is_null(result, "code");
        if (json_is_null(result, "data")) // the reply to a write has the zxid
            json_add_number(result, "zxid", json_number(answer, "zxid"));
        json_object_object_del(result, "op");
        buffer_clear(&reply->body);
        json_append(&reply->body, done ? json_object_get(result) : make_problem(result, reply),
                    done ? "\n" : "");
        target_text(&reply->body);
    }
    json_object_put(answer);
    return done;
}

bool long_path_stat(struct client *client, const char *path, struct reply *reply)
{
    struct buffer target = {0};

    target_path(&target, "/v1/znodes", path);
    buffer_text(&target, "?view=stat");
    const struct request request = {.method = "GET", .target = target_text(&target)};
    bool found = client_send(client, &request, reply);
    buffer_deinit(&target);
    return long_path_is_needed(reply) ? long_path_send(client, long_path_op("get", path), reply)
                                      : found;
}

// ---- Deleting a subtree -------------------------------------------------------------------------

struct deletion {
    struct call *call;
    const char *top;
    int64_t version;
    struct buffer path;         // the znode that is visited
    struct json_object *levels; // for it and each znode above it: the children still to visit
    struct buffer ops;          // the deletions that are not sent yet
    int64_t waiting, deleted;   // numbers of znodes
    struct reply reply;
};

static enum status enter(struct deletion *deletion)
{
    struct json_object *op = long_path_op("children", target_text(&deletion->path));
    struct reply *reply = &deletion->reply;

    if (!long_path_send(&deletion->call->client, op, reply))
        return call_fail(deletion->call, &(struct request){.method = "GET"}, reply);
    struct json_object *znode = json_read(reply->body.data, reply->body.length);
    json_object_array_add(deletion->levels, json_object_get(json_member(znode, "children")));
    json_object_put(znode);
    return STATUS_DONE;
}

static enum status send_batch(struct deletion *deletion)
{
    if (!send_ops(&deletion->call->client, &deletion->ops, &deletion->reply))
        return call_fail(deletion->call, &(struct request){.method = "POST"}, &deletion->reply);
    deletion->deleted += deletion->waiting;
    deletion->waiting = 0;
    buffer_clear(&deletion->ops);
    return STATUS_DONE;
}

// Deletes the visited znode, which has no children left, and returns to its parent.
static enum status leave(struct deletion *deletion)
{
    const char *path = target_text(&deletion->path);
    size_t above = json_length(deletion->levels) - 1;

    if (deletion->waiting++ == 0 && deletion->version != -1) {
        struct json_object *check = long_path_op("check", deletion->top);
        json_add_number(check, "version", deletion->version);
        json_append(&deletion->ops, check, ",");
    }
    json_append(&deletion->ops, long_path_op("delete", path), ",");
    deletion->path.length = (size_t)(strrchr(path, '/') - path);
    json_object_array_del_idx(deletion->levels, above, 1);
    bool is_full = deletion->waiting == BATCH_OPS || deletion->ops.length >= BATCH_BYTES;
    return is_full || above == 0 ? send_batch(deletion) : STATUS_DONE;
}

static enum status step(struct deletion *deletion)
{
    struct json_object *names =
        json_object_array_get_idx(deletion->levels, json_length(deletion->levels) - 1);
    size_t count = json_length(names);

    if (count == 0)
        return leave(deletion);
    buffer_printf(&deletion->path, "/%s",
                  json_object_get_string(json_object_array_get_idx(names, count - 1)));
    json_object_array_del_idx(names, count - 1, 1);
    return enter(deletion);
}

enum status long_path_delete_tree(struct call *call, const char *path, int64_t version)
{
    struct deletion deletion = {
        .call = call, .top = path, .version = version, .levels = json_object_new_array()};

    set_path(&deletion.path, path);
    enum status status = enter(&deletion);
    while (status == STATUS_DONE && json_length(deletion.levels) > 0)
        status = step(&deletion);
    if (status != STATUS_DONE && deletion.deleted > 0)
        notify("%" PRId64 " znodes below %s were already deleted", deletion.deleted,
               brief(path).text);
    problem_report_not_kept(&deletion.reply);
    json_object_put(deletion.levels);
    buffer_deinit(&deletion.path);
    buffer_deinit(&deletion.ops);
    reply_deinit(&deletion.reply);
    return status;
}
