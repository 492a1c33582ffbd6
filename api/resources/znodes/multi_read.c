// SPDX-License-Identifier: Apache-2.0
// A znode that does not exist, or that its access list hides, does not fail the multi: its result
// has an error code. The whole reply is limited to page_bytes, because 1,000 gets could otherwise
// add up to a huge reply.
#include "api/resources/znodes/multi_read.h"

#include "api/reply.h"

struct listing {
    struct json_writer *json;
    const struct request *request;
};

static bool is_full(const struct request *request)
{
    return request->reply.body.length > request->service->limits.page_bytes;
}

static bool visit(void *context, const struct znode *node)
{
    struct listing *listing = context;

    json_put_text(listing->json, node->name, node->name_length);
    return !is_full(listing->request);
}

static enum error write_znode(const struct request *request, struct json_writer *json,
                              struct view *view, const struct multi_op *multi_op)
{
    const struct op *op = &multi_op->op;
    struct listing listing = {.json = json, .request = request};
    bool with_data = multi_op->type == MULTI_GET, more = false;
    struct znode node;

    enum error error = view_get(view, op->path, op->path_length, with_data, &node);
    if (error != ERROR_OK)
        return error;
    if (with_data) {
        reply_write_data(json, &node, ENCODING_AUTO);
    } else {
        json_key(json, "children");
        json_open(json, '[');
        error = view_children(view, op->path, op->path_length, NULL, 0, false, visit, &listing,
                              &node, &more);
        json_close(json, ']');
    }
    reply_write_stat(json, &node.stat);
    return error;
}

static enum error write_result(const struct request *request, struct json_writer *json,
                               struct view *view, const struct multi_op *multi_op)
{
    const struct op *op = &multi_op->op;

    json_open(json, '{');
    json_member_string(json, "op", multi_op_name(multi_op->type));
    json_member_text(json, "path", op->path, op->path_length);
    enum error error = write_znode(request, json, view, multi_op);
    if (error == ERROR_NO_NODE || error == ERROR_NO_AUTH) {
        json_member_string(json, "code", error_entry(error)->code);
        error = ERROR_OK;
    }
    json_close(json, '}');
    return error;
}

void multi_read(struct request *request, struct view *view, const struct multi *multi)
{
    struct problem problem = {0};
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_number(&json, "zxid", request->reply.zxid);
    json_key(&json, "results");
    json_open(&json, '[');
    for (size_t i = 0; i < multi->count && problem.error == ERROR_OK; i++) {
        problem.error = write_result(request, &json, view, &multi->ops[i]);
        if (problem.error == ERROR_OK && is_full(request))
            problem_set(&problem, ERROR_BAD_ARGUMENTS,
                        "the results have more than %u bytes, which is the limit; read fewer "
                        "znodes in one multi",
                        request->service->limits.page_bytes);
    }
    json_close(&json, ']');
    json_close(&json, '}');
    json_end(&json);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}
