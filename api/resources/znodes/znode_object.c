// SPDX-License-Identifier: Apache-2.0
// The walk visits parents first, so the depth of each znode says how many objects end before it.
// A znode is written as a leaf, and becomes an object when its first child is written.
#include "api/resources/znodes/znode_object.h"

#include <inttypes.h>
#include <string.h>

#include "api/access/visible.h"
#include "api/kept_objects.h"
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
    size_t open;    // levels of the present path that are written, from the top down
    size_t leaf_at; // where the value of the lowest one begins, if that is a leaf; otherwise 0
    uint64_t count; // znodes so far
    struct object_walk walk;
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
    for (; object->open > depth; object->open--) {
        if (object->leaf_at == 0)
            json_close(&object->json, '}');
        object->leaf_at = 0;
    }
}

// Turns the leaf at the end into an open object, which has the value under the name "".
static void open_leaf(struct object *object)
{
    static const char start[] = "{\"\":";
    struct buffer *body = object->json.into;
    size_t at = object->leaf_at, length = body->length - at;

    object->leaf_at = 0;
    if (length == strlen("\"\"")) {
        body->length = at;
        object->json.comma = false;
        json_open(&object->json, '{');
        return;
    }
    buffer_text(body, start);
    memmove(body->data + at + strlen(start), body->data + at, length);
    memcpy(body->data + at, start, sizeof start - 1);
}

// Writes the name of the znode, or of its ancestor, on the first level that is not written yet.
static void begin_level(struct object *object, const struct znode *node, size_t depth)
{
    const char *name = node->name + node->name_length, *end = name;

    for (size_t level = depth; level >= object->open && object->open > 0; level--) {
        end = name;
        name = memrchr(node->name, '/', (size_t)(end - node->name));
    }
    if (object->leaf_at != 0)
        open_leaf(object);
    if (object->open > 0)
        json_key_text(&object->json, name + 1, (size_t)(end - name - 1));
    object->open++;
    object->count++;
}

static bool is_empty_container(const struct znode *node)
{
    return node->kind == ZNODE_CONTAINER && node->stat.data_length == 0;
}

static void write_znode(struct object *object, const struct znode *node, size_t depth)
{
    size_t length = node->stat.data_length;

    while (object->open < depth) { // containers that were left out until now
        begin_level(object, node, depth);
        json_open(&object->json, '{');
    }
    begin_level(object, node, depth);
    if (depth > 0 && !is_empty_container(node)) {
        object->leaf_at = object->json.into->length;
        json_put_text(&object->json, node->data, length);
        return;
    }
    json_open(&object->json, '{');
    if (length > 0)
        json_member_text(&object->json, "", node->data, length);
}

// Returns whether ?persistent leaves the znode out. Of a hidden znode, the reader may know only the
// name, which shows an entry but no other kind.
static bool is_passing(const struct znode *node, size_t depth, bool denied)
{
    if (node->lock_entry || denied)
        return node->lock_entry;
    return node->kind == ZNODE_EPHEMERAL || (depth > 0 && is_empty_container(node));
}

static bool visit(void *context, const struct znode *node, bool denied)
{
    struct object *object = context;
    const struct request *request = object->request;
    bool persistent = request->query.value[QUERY_PERSISTENT] != 0;
    size_t depth = depth_of(request, node);

    if (!znode_is_exported(request_path(request), request->path_length, node))
        return true;
    close_objects(object, depth);
    object->walk.znodes++;
    if (!persistent || !node->lock_entry)
        object_walk_note(&object->walk, node->acl);
    if (persistent && is_passing(node, depth, denied))
        return depth > 0 || refuse(object, ERROR_NO_NODE, node,
                                   "is ephemeral or an entry, so \"persistent\" leaves it out");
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
    return check_size(object);
}

static void build(struct request *request, struct view *view)
{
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

    counter_add(&request->service->metrics.object_builds, 1);
    enum error error = visible_list(&tree, view, &(struct buffer){0}, &more);
    if (error == ERROR_NO_NODE)
        problem_set(&object.problem, error, "%.400s does not exist", request_path(request));
    else if (error != ERROR_OK)
        object.problem = (struct problem){.error = error};
    if (object.problem.error == ERROR_OK) {
        close_objects(&object, 0);
        json_end(&object.json);
        etag_body(reply->etag, reply->body.data, reply->body.length);
    }
    if (error == ERROR_OK && object.problem.error != ERROR_NO_AUTH &&
        object.problem.error != ERROR_NO_NODE)
        kept_objects_add(request, view, &object.walk, &object.problem);
    if (object.problem.error == ERROR_OK)
        reply_check_unchanged(request);
    else
        reply_problem(request, &object.problem);
    buffer_deinit(&object.culprit);
    buffer_deinit(&object.walk.lists);
}

// Runs in each view that the request gets: on its worker, and maybe again as a long read.
static void answer(struct request *request, struct view *view)
{
    if (!znode_unfinished_refuses(request, view) && !kept_objects_reply(request, view) &&
        long_read_may_begin(request))
        build(request, view);
}

static void begin(struct request *request, struct view *view)
{
    long_read_together(request, view, answer, kept_objects_topic(request));
}

void znode_object(struct request *request)
{
    poll_get(request, POLL_TREE, begin);
}
