// SPDX-License-Identifier: Apache-2.0
// The walk visits parents first, so the depth of each znode says how many objects end before it.
#include "api/resources/znodes/znode_object.h"

#include <inttypes.h>
#include <string.h>

#include "api/access/visible.h"
#include "api/long_read.h"
#include "api/reply.h"
#include "api/resources/znodes/znode_export.h"
#include "api/resources/znodes/znode_unfinished.h"
#include "api/watching/poll.h"
#include "base/utf8.h"

enum {
    LEVELS_MAX = 30, // parsers such as json-c stop at 32
    SHOWN_MAX = 300, // bytes of a path in a detail
};

struct object {
    struct request *request;
    struct json_writer json;
    size_t open;    // objects that have begun and not ended
    uint64_t count; // znodes so far
    struct problem problem;
    struct buffer culprit; // the path of the problem
};

static size_t depth_of(const struct request *request, const struct znode *node)
{
    size_t depth = 0;

    if (node->name_length == request->path_length)
        return 0;
    for (size_t i = request->path_length > 1 ? request->path_length : 0; i < node->name_length; i++)
        depth += node->name[i] == '/';
    return depth;
}

// Returns false, which ends the walk.
static bool refuse(struct object *object, enum error error, const struct znode *node,
                   const char *why)
{
    buffer_append(&object->culprit, node->name, node->name_length);
    problem_set(&object->problem, error, "%.*s %s",
                node->name_length < SHOWN_MAX ? (int)node->name_length : SHOWN_MAX, node->name,
                why);
    object->problem.path = (const char *)object->culprit.data;
    object->problem.path_length = object->culprit.length;
    return false;
}

// Names the top, because no single znode is at fault.
static bool check_size(struct object *object)
{
    const struct request *request = object->request;
    const struct api_limits *limits = &request->service->limits;
    bool too_many = object->count > limits->list_items;

    if (!too_many && request->reply.body.length <= limits->page_bytes)
        return true;
    problem_set(&object->problem, ERROR_TOO_MANY_NODES,
                "%.*s is too large for one object: it has more than %" PRIu64
                " %s; read smaller subtrees",
                SHOWN_MAX, request_path(request),
                too_many ? (uint64_t)limits->list_items : (uint64_t)limits->page_bytes,
                too_many ? "znodes (--max-list-items)" : "bytes (--max-page-bytes)");
    return false;
}

static void close_objects(struct object *object, size_t depth)
{
    for (; object->open > depth; object->open--)
        json_close(&object->json, '}');
}

static void write_znode(struct object *object, const struct znode *node, size_t depth)
{
    const char *name = (const char *)memrchr(node->name, '/', node->name_length) + 1;
    size_t length = node->stat.data_length;
    bool is_empty_container = node->kind == ZNODE_CONTAINER && length == 0;

    close_objects(object, depth);
    if (depth > 0)
        json_key_text(&object->json, name, node->name_length - (size_t)(name - node->name));
    if (depth > 0 && node->stat.num_children == 0 && !is_empty_container) {
        json_put_text(&object->json, node->data, length);
        return;
    }
    json_open(&object->json, '{');
    object->open++;
    if (length > 0)
        json_member_text(&object->json, "", node->data, length);
}

static bool visit(void *context, const struct znode *node, bool denied)
{
    struct object *object = context;
    const struct request *request = object->request;
    size_t depth = depth_of(request, node);

    if (!znode_is_exported(request_path(request), request->path_length, node))
        return true;
    if (denied)
        return refuse(object, ERROR_NO_AUTH, node,
                      "is hidden from you by a grant or an access list, so the object would not be "
                      "whole; get read access to it, or move it out of the subtree");
    if (!utf8_valid(node->data, node->stat.data_length))
        return refuse(object, ERROR_WRONG_VALUE, node,
                      "has a value that is not UTF-8; store it as text, such as base64, or move it "
                      "out of the subtree");
    if (depth > LEVELS_MAX)
        return refuse(object, ERROR_TOO_MANY_NODES, node,
                      "lies more than 30 levels deep in the object; read smaller subtrees");
    write_znode(object, node, depth);
    object->count++;
    return check_size(object);
}

static void work(struct request *request, struct view *view)
{
    if (znode_unfinished_refuses(request, view))
        return;
    struct object object = {.request = request, .json = reply_json(request, 200)};
    const struct visible_tree tree = {.principal = &request->auth.principal,
                                      .top = request_path(request),
                                      .top_length = request->path_length,
                                      .depth = UINT32_MAX,
                                      .with_data = true,
                                      .visit = visit,
                                      .context = &object};
    struct reply *reply = &request->reply;
    bool more;

    enum error error = visible_list(&tree, view, &(struct buffer){0}, &more);
    if (error == ERROR_NO_NODE)
        problem_set(&object.problem, error, "%.400s does not exist", request_path(request));
    else if (error != ERROR_OK)
        object.problem = (struct problem){.error = error};
    if (object.problem.error == ERROR_OK) {
        close_objects(&object, 0);
        json_end(&object.json);
        etag_body(reply->etag, reply->body.data, reply->body.length);
        reply_check_unchanged(request);
    } else {
        reply_problem(request, &object.problem);
    }
    buffer_deinit(&object.culprit);
}

static void answer(struct request *request, struct view *view)
{
    long_read(request, view, work, NULL);
}

void znode_object(struct request *request)
{
    poll_get(request, POLL_TREE, answer);
}
