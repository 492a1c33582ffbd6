// SPDX-License-Identifier: Apache-2.0
// /v1/acl: the access list of one znode.
#include "api/wire/acl_json.h"
#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/resources/body.h"
#include "api/handlers.h"
#include "api/resources/znodes/znode_write.h"
#include "api/result.h"
#include "api/submit.h"

enum { ACL_VALUES_MAX = 256 }; // more entries do not fit into a list

static void write_reply(struct request *request, struct acl acl, bool plain, int32_t aversion)
{
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_text(&json, "path", request_path(request), request->path_length);
    acl_json_write(&json, acl, plain);
    json_member_integer(&json, "aversion", aversion);
    json_close(&json, '}');
    json_end(&json);
}

static void reply_acl(struct request *request, struct view *view)
{
    struct problem problem = {0};
    struct znode node;

    problem.error = view_acl(view, request_path(request), request->path_length, &node);
    if (problem.error == ERROR_NO_NODE)
        problem_set(&problem, ERROR_NO_NODE, "%.400s does not exist", request_path(request));
    if (problem.error == ERROR_OK)
        write_reply(request, node.acl, node.administered, node.stat.aversion);
    else
        reply_problem(request, &problem);
}

void acl_get(struct request *request)
{
    struct problem problem = {0};

    if (znode_refuse_slash(request, &problem) == ERROR_OK)
        read_then(request, reply_acl);
    else
        reply_problem(request, &problem);
}

static void finish_put(struct request *request)
{
    struct op_result outcome;

    if (result_take(request, &outcome, znode_explain))
        write_reply(request, submit_last_op(request).acl, true, outcome.stat.aversion);
}

// Fills in `op` from the body. Its access list points into `list`.
static enum error parse(const struct request *request, struct buffer *list, struct op *op,
                        struct problem *problem)
{
    static const struct body_form form = {
        {"acl"},
        ACL_VALUES_MAX,
        "the access list has too many entries: a list holds at most 900 bytes"};
    _Static_assert(ACL_BYTES_MAX == 900, "the message names this limit");
    struct json_document *document = NULL;
    enum json_presence presence = JSON_ABSENT;

    enum error error = body_parse(request, &form, &document, problem);
    if (error == ERROR_OK)
        error = acl_json_read(json_root(document), "the body", &request->auth.principal, list,
                              &op->acl, &presence, problem);
    if (error == ERROR_OK && presence == JSON_ABSENT)
        error = problem_set(problem, ERROR_BAD_JSON, "the body has no \"acl\"");
    json_free(document);
    return error;
}

void acl_put(struct request *request)
{
    const struct query *query = &request->query;
    struct op op = {.type = OP_SET_ACL,
                    .path = request_path(request),
                    .path_length = request->path_length,
                    .version = -1};
    struct problem problem = {0};
    struct buffer list = {0};

    if (query_has(query, QUERY_VERSION))
        op.version = (int32_t)query->value[QUERY_VERSION];
    if (znode_refuse_slash(request, &problem) == ERROR_OK &&
        precondition_refuse(&request->headers, &problem) == ERROR_OK &&
        parse(request, &list, &op, &problem) == ERROR_OK)
        submit_op(request, &op, finish_put);
    else
        reply_problem(request, &problem);
    buffer_deinit(&list);
}
