// SPDX-License-Identifier: Apache-2.0
// Sends the saved parts of an undo as multis. Each operation is bound to the state that the dry run
// saw, so it fails if its znode has changed since. That change is from another client, or from this
// undo if an earlier run did not learn the outcome of a part. The znode's state tells which.
#include <inttypes.h>
#include <string.h>

#include "cli/client/target.h"
#include "cli/subcommands/undo_parts.h"

struct sender {
    struct undo *undo;
    struct undo_file *file;
    bool begun; // this run or an earlier one may have changed something
};

// The operations for one path, as a range of a part.
struct span {
    struct json_object *ops;
    size_t begin, end;
};

static struct json_object *op_at(struct json_object *ops, size_t index)
{
    return json_object_array_get_idx(ops, index);
}

static bool is_op(struct json_object *op, const char *name)
{
    return strcmp(json_text(op, "op"), name) == 0;
}

// ---- A znode that has changed -------------------------------------------------------------------

// Reads the znode as a line of an export. *znode is NULL if it does not exist.
static enum status read_znode(struct call *call, const char *path, struct json_object **znode)
{
    struct buffer target = {0};
    struct reply reply = {0};
    enum status status = STATUS_DONE;

    target_path(&target, "/v1/znodes", path);
    buffer_text(&target, "?view=tree&detail=data&depth=0");
    const struct request request = {.method = "GET", .target = target_text(&target)};
    *znode = NULL;
    if (client_send(&call->client, &request, &reply)) {
        struct json_object *page = json_read(reply.body.data, reply.body.length);
        struct json_object *nodes = json_member(page, "nodes");
        *znode = json_length(nodes) > 0 ? json_object_get(op_at(nodes, 0)) : NULL;
        json_object_put(page);
    } else if (strcmp(problem_slug(&reply).text, "no-auth") == 0) {
        *znode = json_object_new_object();
    } else if (strcmp(problem_slug(&reply).text, "no-node") != 0) {
        status = call_fail(call, &request, &reply);
    }
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}

static bool has_value(struct json_object *znode, struct json_object *op)
{
    struct buffer is = {0}, wanted = {0};

    bool same = json_value(znode, &is) && json_value(op, &wanted) && buffer_equal(&is, &wanted);
    buffer_deinit(&is);
    buffer_deinit(&wanted);
    return same;
}

// Returns whether the znode is as the operations would leave it.
static bool is_restored(const struct span *span, struct json_object *znode)
{
    struct json_object *stat = json_member(znode, "stat");

    if (is_op(op_at(span->ops, span->end - 1), "delete"))
        return znode == NULL;
    bool restored = stat != NULL;
    for (size_t i = span->begin; i < span->end && restored; i++) {
        struct json_object *op = op_at(span->ops, i);
        if (is_op(op, "set_acl"))
            restored = json_number(stat, "aversion") == json_number(op, "version") + 1;
        else if (is_op(op, "set") || is_op(op, "create"))
            restored = has_value(znode, op);
    }
    return restored;
}

// Returns whether the operations concern a lease or a container. These change all the time.
static bool is_lease(const struct sender *sender, const struct span *span,
                     struct json_object *znode)
{
    struct json_object *last = op_at(span->ops, span->end - 1);
    struct json_object *kind = is_op(last, "create") ? last : znode;

    return !json_is_null(json_member(sender->file->head, "leases"), json_text(last, "path")) ||
           json_number(kind, "ttl_ms") > 0 || json_flag(kind, "container");
}

// Decides about operations that failed on a change. Returns STATUS_DONE if the undo can continue
// without them.
static enum status judge(struct sender *sender, const struct span *span, uint64_t *kept)
{
    const char *path = json_text(op_at(span->ops, span->begin), "path");
    struct json_object *znode;

    enum status status = read_znode(sender->undo->call, path, &znode);
    bool harmless =
        status != STATUS_DONE || is_restored(span, znode) || is_lease(sender, span, znode);
    json_object_put(znode);
    if (harmless)
        return status;
    if (!sender->begun && undo_refused(sender->undo, "no-node"))
        return undo_fail(sender->undo);
    if (!sender->begun)
        return complain(STATUS_CONFLICT, "%s has changed in the meantime", brief(path).text);
    notify("%s is not undone, because another client has changed it or a znode above or below it",
           brief(path).text);
    ++*kept;
    return STATUS_DONE;
}

// ---- One part -----------------------------------------------------------------------------------

// Returns the operations for the path of ops[index].
static struct span span_at(struct json_object *ops, size_t index)
{
    struct span span = {.ops = ops, .end = undo_path_end(ops, 0)};

    while (span.end <= index && span.end < json_length(ops)) {
        span.begin = span.end;
        span.end = undo_path_end(ops, span.begin);
    }
    return span;
}

// Sends the first `count` operations as one multi.
static bool send_ops(struct undo *undo, struct json_object *ops, size_t count)
{
    struct buffer body = {0};

    buffer_text(&body, "{\"ops\":[");
    for (size_t i = 0; i < count; i++)
        json_append(&body, json_object_get(op_at(ops, i)), i + 1 < count ? "," : "");
    unfinished_encode(&undo->change, &body, ",");
    buffer_text(&body, "]}");
    const struct request request = {
        .method = "POST", .target = "/v1/multi", .body = body.data, .length = body.length};
    bool done = client_send(&undo->call->client, &request, &undo->reply);
    if (done)
        unfinished_sent(&undo->change, &undo->reply);
    buffer_deinit(&body);
    return done;
}

// Returns the index of the operation that failed because of a change, or -1 for any other failure.
static int64_t find_conflict(const struct undo *undo)
{
    static const char *const slugs[] = {
        "precondition-failed", "bad-version", "node-exists",
        "not-empty",           "no-node",     "no-children-for-ephemerals"};
    struct json_object *problem = json_read(undo->reply.body.data, undo->reply.body.length);
    int64_t index = -1;

    for (size_t i = 0; i < sizeof slugs / sizeof slugs[0]; i++) {
        if (!json_is_null(problem, "failed_op") && undo_refused(undo, slugs[i]))
            index = json_number(problem, "failed_op");
    }
    json_object_put(problem);
    return index;
}

// Removes operations from `ops` as they are settled. After a conflict the multis start small and
// double, so that many conflicts do not send the same values many times.
static enum status send_part(void *context, struct json_object *ops)
{
    struct sender *sender = context;
    struct undo *undo = sender->undo;
    enum status status = STATUS_DONE;
    uint64_t kept = 0;

    for (size_t most = json_length(ops); status == STATUS_DONE && json_length(ops) > 0;) {
        const struct span last = span_at(ops, most - 1);
        int64_t conflict;
        if (send_ops(undo, ops, last.end)) {
            sender->begun = true;
            json_object_array_del_idx(ops, 0, last.end);
            most = 2 * last.end;
        } else if ((conflict = find_conflict(undo)) >= 0 && (size_t)conflict < last.end) {
            const struct span failed = span_at(ops, (size_t)conflict);
            status = judge(sender, &failed, &kept);
            json_object_array_del_idx(ops, failed.begin, failed.end - failed.begin);
            most = failed.begin > 0 ? failed.begin : 1;
        } else if (last.begin > 0 &&
                   (undo_refused(undo, "too-many-nodes") || undo_refused(undo, "body-too-large"))) {
            most = (last.begin + 1) / 2; // this node has lower limits than the one that planned
        } else {
            status = undo_fail(undo);
        }
    }
    sender->begun |= status == STATUS_UNKNOWN;
    if (status != STATUS_DONE)
        return status;
    sender->file->progress.done++;
    sender->file->progress.kept += kept;
    return undo_file_note(sender->file);
}

// ---- All parts ----------------------------------------------------------------------------------

static void explain_finish(const struct undo *undo, const struct undo_file *file, const char *when)
{
    if (file->name != NULL)
        notify("%s, finish it with `curlew undo --to %" PRId64 "%s %s`", when, undo->at,
               undo_until_option(undo->until).text, shell_word(undo->path).text);
    else
        notify("%s, its temporary plan cannot finish it, and `curlew undo --to %" PRId64
               "%s %s` works only while the history goes back that far. To keep such plans, set "
               "XDG_STATE_HOME to a directory that you can write",
               when, undo->at, undo_until_option(undo->until).text, shell_word(undo->top).text);
}

enum status undo_send(struct undo *undo, struct undo_file *file, bool resumed)
{
    struct sender sender = {.undo = undo, .file = file, .begun = resumed};

    if (!resumed)
        explain_finish(undo, file, "this undo takes several transactions. If it is interrupted");
    enum status status = unfinished_end(&undo->change, undo_file_each(file, send_part, &sender));
    if (status != STATUS_DONE && sender.begun) {
        notify("%" PRIu64 " of %" PRIu64 " parts are done", file->progress.done,
               file->progress.parts);
        explain_finish(undo, file, "because the undo has stopped");
        return status;
    }
    undo_file_remove(file);
    if (status != STATUS_DONE)
        return complain(status, "the undo has changed nothing");
    if (file->progress.kept == 0)
        return STATUS_DONE;
    return complain(STATUS_CONFLICT, "the undo is finished, except for %" PRIu64 " changed znode%s",
                    file->progress.kept, file->progress.kept == 1 ? "" : "s");
}
