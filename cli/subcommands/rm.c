// SPDX-License-Identifier: Apache-2.0
// curlew rm: deletes a znode, and with -r its whole subtree.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/long_path.h"
#include "cli/client/pages.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

enum { ANY_VERSION = -1, COUNTED_MAX = 10000, PIECE = 1000 };

// The limits of the default history.
enum { KEPT_BYTES = 32 << 20, KEPT_CHANGES = 100000, CHANGE_BYTES = 100 };

// The totals of the znodes that were listed.
struct extent {
    int64_t count;
    int64_t children; // includes those that were not listed
    int64_t bytes;    // that a history needs for their deletion
    bool hidden;      // a znode is denied, so its children are unknown
    bool too_long;    // the path does not fit into a URL
};

static void count_item(void *context, struct json_object *item)
{
    struct extent *extent = context;
    struct json_object *stat = json_member(item, "stat");
    int64_t length = json_number(stat, "dataLength");

    extent->count++;
    extent->hidden |= json_flag(item, "denied");
    extent->children += json_number(stat, "numChildren");
    if (json_member(stat, "ephemeralOwner") == NULL)
        extent->bytes += CHANGE_BYTES + (int64_t)strlen(json_text(item, "path")) + length;
}

static bool note_length(void *context, const struct reply *reply)
{
    struct extent *extent = context;

    extent->too_long = extent->count == 0 && long_path_is_needed(reply);
    return extent->too_long;
}

// Counts only the znode and its children.
static enum status count_top(struct call *call, const char *path, struct extent *extent)
{
    struct reply reply = {0};
    enum status status = STATUS_DONE;

    if (!long_path_stat(&call->client, path, &reply))
        status = call_fail(call, &(struct request){.method = "GET"}, &reply);
    struct json_object *found = json_read(reply.body.data, reply.body.length);
    count_item(extent, found);
    json_object_put(found);
    reply_deinit(&reply);
    return status;
}

// Counts the znodes of the subtree, including its top. Stops at about COUNTED_MAX, which is enough
// for a prompt.
static enum status count_znodes(struct call *call, const char *path, struct extent *extent)
{
    struct buffer target = {0};

    target_path(&target, "/v1/znodes", path);
    buffer_text(&target, "?view=tree");
    struct pages pages = {.target = target_text(&target),
                          .member = "nodes",
                          .item = count_item,
                          .context = extent,
                          .most = COUNTED_MAX,
                          .explains = note_length};
    enum status status = pages_read(call, &pages);
    buffer_deinit(&target);
    return extent->too_long ? count_top(call, path, extent) : status;
}

static void warn_if_too_large(const char *path, const struct extent *extent)
{
    if (extent->bytes > KEPT_BYTES || extent->children >= KEPT_CHANGES)
        notify("%s is too large for the history, so its deletion cannot be undone",
               brief(path).text);
}

// Describes the deletion in a prompt or a dry run. Returns STATUS_DONE if it is confirmed.
static enum status permit(struct call *call, const char *path)
{
    struct extent extent = {0};
    bool permitted;

    enum status status = count_znodes(call, path, &extent);
    if (status != STATUS_DONE)
        return status;
    warn_if_too_large(path, &extent);
    bool has_more = extent.hidden || extent.children >= extent.count || extent.count > COUNTED_MAX;
    int64_t count = extent.children >= extent.count ? extent.children + 1 : extent.count;
    if (count == 1)
        permitted = call_permits(call, false, "delete %s", path);
    else
        permitted = call_permits(call, true, "delete %s and %s%" PRId64 " below it", path,
                                 has_more ? "at least " : "", count - 1);
    return permitted ? STATUS_DONE : STATUS_NO;
}

// Deletes up to *piece znodes. Lowers that number if the node's --max-transaction-nodes refuses it.
static enum status delete_piece(struct call *call, const char *path, int64_t version, int *piece,
                                struct reply *reply)
{
    struct request request = {.method = "DELETE"};
    struct buffer target = {0};
    bool done;

    for (;; *piece /= 2) {
        target_path(&target, "/v1/znodes", path);
        buffer_printf(&target, "?recursive&limit=%d", *piece);
        if (version != ANY_VERSION)
            buffer_printf(&target, "&version=%" PRId64, version);
        request.target = target_text(&target);
        done = client_send(&call->client, &request, reply);
        if (done || *piece == 1 || call->client.in_doubt ||
            strcmp(problem_slug(reply).text, "bad-query") != 0)
            break;
    }
    enum status status = done ? STATUS_DONE : call_fail(call, &request, reply);
    buffer_deinit(&target);
    return status;
}

// Deletes a subtree that is too large for one transaction in several, leaves first.
static enum status delete_in_pieces(struct call *call, const char *path, int64_t version)
{
    struct reply reply = {0};
    enum status status = STATUS_DONE;
    int64_t count = 0, first = 0, pieces = 0;
    int piece = PIECE;
    bool more = true;

    while (more && status == STATUS_DONE) {
        status = delete_piece(call, path, version, &piece, &reply);
        struct json_object *deleted = json_read(reply.body.data, reply.body.length);
        more = json_flag(deleted, "more");
        count += json_number(deleted, "deleted");
        pieces += status == STATUS_DONE;
        first = first != 0 ? first : strtoll(reply.zxid, NULL, 10);
        json_object_put(deleted);
    }
    if (status != STATUS_DONE && count > 0)
        notify("%" PRId64 " znodes below %s were already deleted", count, brief(path).text);
    if (pieces > 1 && reply.not_kept[0] == '\0')
        problem_report_undo(&call->client, first, path);
    else
        problem_report_not_kept(&reply);
    reply_deinit(&reply);
    return status;
}

static int64_t children_of(struct call *call, const char *path)
{
    struct reply reply = {0};

    long_path_stat(&call->client, path, &reply);
    struct json_object *found = json_read(reply.body.data, reply.body.length);
    int64_t children = json_number(json_member(found, "stat"), "numChildren");
    json_object_put(found);
    reply_deinit(&reply);
    return children;
}

static enum status explain(struct call *call, const struct request *request, const char *path,
                           int64_t version, const struct reply *reply)
{
    struct problem_slug slug = problem_slug(reply);

    if (strcmp(slug.text, "too-many-nodes") == 0)
        return delete_in_pieces(call, path, version);
    if (strcmp(slug.text, "not-empty") != 0 || call->common.json)
        return call_fail(call, request, reply);
    int64_t children = children_of(call, path);
    fprintf(stderr, "curlew: %s has %" PRId64 " %s, nothing was deleted; `rm -r` deletes %s too\n",
            brief(path).text, children, children == 1 ? "child" : "children",
            children == 1 ? "it" : "them");
    return STATUS_CONFLICT;
}

static enum status delete_znode(struct call *call, int64_t version, bool recursive)
{
    const char *path = call->operands.at[0];
    struct buffer target = {0};
    struct reply reply = {0};
    enum status status = STATUS_DONE;

    target_path(&target, "/v1/znodes", path);
    if (recursive)
        buffer_text(&target, "?recursive");
    if (version != ANY_VERSION)
        buffer_printf(&target, "%cversion=%" PRId64, recursive ? '&' : '?', version);
    struct request request = {.method = "DELETE", .target = target_text(&target)};
    bool done = long_path_try(&call->client, &request, &reply);
    if (long_path_is_needed(&reply) && !recursive) {
        struct json_object *op = long_path_op("delete", path);
        if (version != ANY_VERSION)
            json_add_number(op, "version", version);
        done = long_path_send(&call->client, op, &reply);
    }
    if (done)
        problem_report_not_kept(&reply);
    else if (long_path_is_needed(&reply) && recursive)
        status = long_path_delete_tree(call, path, version);
    else
        status = explain(call, &request, path, version, &reply);
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}

enum status subcommand_rm(struct call *call)
{
    int64_t version = ANY_VERSION;
    bool recursive = false;
    const struct argument rows[] = {
        {'r', "recursive", ARGUMENT_FLAG, &recursive, NULL, "also delete all znodes below it"},
        {0, "if-version", ARGUMENT_NUMBER, &version, "N", "delete only if the znode has version N"},
        {0},
    };
    enum status status;

    if (!call_begin(call, rows, 1, 1, &status))
        return status;
    const char *path = call->operands.at[0];
    if (call->common.dry_run || (recursive && call_asks(call, true)))
        status = permit(call, path);
    else if (!call_permits(call, false, "delete %s", path))
        status = STATUS_NO;
    if (status != STATUS_DONE || call->common.dry_run)
        return call->common.dry_run && status == STATUS_NO ? STATUS_DONE : status;
    return delete_znode(call, version, recursive);
}
