// SPDX-License-Identifier: Apache-2.0
// GET and HEAD of a znode: value, stat, or bytes. Lists are in znode_list.c. The view is open only
// while the reply is written into memory, never while it is sent.
#include "api/wire/accept.h"
#include "api/handlers.h"
#include "api/watching/poll.h"
#include "api/long_read.h"
#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/resources/history/history.h"
#include "api/resources/znodes/znode_export.h"
#include "api/resources/znodes/znode_list.h"
#include "api/resources/znodes/znode_object.h"
#include "api/resources/znodes/znode_unfinished.h"
#include "base/utf8.h"
#include "storage/view/timeline.h"

static enum error check_fits(const struct request *request, enum view_kind view,
                             struct problem *problem)
{
    const struct query *query = &request->query;
    bool list = view == VIEW_CHILDREN || view == VIEW_TREE;

    if (!list && (query_has(query, QUERY_LIMIT) || query_has(query, QUERY_CURSOR)))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"limit\" and \"cursor\" need view=children or view=tree");
    if (!list && query_has(query, QUERY_MATCH))
        return problem_set(problem, ERROR_BAD_QUERY, "\"match\" needs view=children or view=tree");
    if (!list && query_has(query, QUERY_DETAIL))
        return problem_set(problem, ERROR_BAD_QUERY, "\"detail\" needs view=children or view=tree");
    if (view != VIEW_TREE && query_has(query, QUERY_DEPTH))
        return problem_set(problem, ERROR_BAD_QUERY, "\"depth\" needs view=tree");
    if (view != VIEW_TREE && query_has(query, QUERY_CONTAINS))
        return problem_set(problem, ERROR_BAD_QUERY, "\"contains\" needs view=tree");
    if (view != VIEW_OBJECT && query->value[QUERY_PERSISTENT])
        return problem_set(problem, ERROR_BAD_QUERY, "\"persistent\" needs view=object");
    if (view != VIEW_DATA && query->value[QUERY_RAW])
        return problem_set(problem, ERROR_BAD_QUERY, "\"raw\" needs the data view");
    bool data = view == VIEW_DATA || query->value[QUERY_DETAIL] == DETAIL_DATA;
    if (query_has(query, QUERY_ENCODING) && (!data || query->value[QUERY_RAW]))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"encoding\" needs a reply with data, and not raw");
    if (query_has(query, QUERY_AT) && (list || view == VIEW_OBJECT || poll_wanted(request)))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"at\" works only for a single znode, not with a list, an object or "
                           "\"wait\"");
    if (view == VIEW_UNFINISHED && (query_has(query, QUERY_AT) || poll_wanted(request)))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "view=unfinished takes neither \"at\" nor \"wait\"");
    if (list && znode_export_wanted(request) &&
        (query_has(query, QUERY_LIMIT) || query_has(query, QUERY_CURSOR) ||
         query_has(query, QUERY_MATCH) || query_has(query, QUERY_CONTAINS)))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "JSON lines always contain the whole subtree; \"limit\", \"cursor\", "
                           "\"match\" and \"contains\" need Accept: application/json");
    if (request->trailing_slash)
        return problem_set(problem, ERROR_BAD_PATH, "the path ends with a slash");
    return ERROR_OK;
}

// A long poll waits for one znode, one list of children or one object, so it cannot be combined
// with a tree, details, a filter or a cursor.
static enum error check_poll(const struct request *request, enum view_kind view,
                             struct problem *problem)
{
    const struct query *query = &request->query;

    if (!poll_wanted(request) && query_has(query, QUERY_SINCE))
        return problem_set(problem, ERROR_BAD_QUERY, "\"since\" needs \"wait\"");
    if (!poll_wanted(request))
        return ERROR_OK;
    if (query->value[QUERY_SINCE] != 0)
        return problem_set(
            problem, ERROR_BAD_QUERY,
            "\"since\" must be a zxid or an event id here; to go back by time, use GET /v1/watch");
    if (view == VIEW_TREE || query_has(query, QUERY_DETAIL) || query_has(query, QUERY_CURSOR) ||
        query_has(query, QUERY_MATCH))
        return problem_set(
            problem, ERROR_BAD_QUERY,
            "\"wait\" takes neither view=tree nor \"detail\", \"match\" or \"cursor\"; "
            "view=object and GET /v1/watch watch subtrees");
    return poll_check_cluster(request, problem);
}

static void write_raw(struct request *request, const struct znode *node)
{
    struct reply *reply = &request->reply;
    bool text = accept_prefers_text(request->headers.value[HEADER_ACCEPT]) &&
                utf8_valid(node->data, node->stat.data_length);

    reply->status = 200;
    reply->content_type = text ? "text/plain; charset=utf-8" : "application/octet-stream";
    reply->raw = true;
    etag_raw(reply->etag, node->stat.mzxid);
    buffer_append(&reply->body, node->data, node->stat.data_length);
    reply_set_curlew_stat(request, &node->stat);
}

static void write_json(struct request *request, const struct znode *node, bool with_data)
{
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_text(&json, "path", request_path(request), request->path_length);
    if (with_data)
        reply_write_data(&json, node, (enum encoding_kind)request->query.value[QUERY_ENCODING]);
    reply_write_stat(&json, &node->stat);
    json_close(&json, '}');
    json_end(&json);
    etag_node(request->reply.etag, &node->stat);
    if (request->method == METHOD_HEAD)
        reply_set_curlew_stat(request, &node->stat);
}

// Reads the znode as it is, or with ?at as it was at that zxid.
static enum error read_node(const struct request *request, struct view *view, bool with_data,
                            struct znode *node, struct problem *problem)
{
    const char *path = request_path(request);
    size_t length = request->path_length;
    uint64_t at = (uint64_t)request->query.value[QUERY_AT];

    if (!query_has(&request->query, QUERY_AT))
        return view_get(view, path, length, with_data, node);
    enum error error = history_check_at(request, view, at, problem);
    if (error != ERROR_OK)
        return error;
    error = view_get_at(view, path, length, at, node);
    if (error == ERROR_HISTORY_GONE)
        history_explain_gone(path, length, problem);
    return error;
}

static bool wants_raw(const struct request *request)
{
    return query_has(&request->query, QUERY_RAW)
               ? request->query.value[QUERY_RAW] != 0
               : accept_prefers_bytes(request->headers.value[HEADER_ACCEPT]);
}

static void answer(struct request *request, struct view *view)
{
    bool with_data = request->query.value[QUERY_VIEW] == VIEW_DATA;
    struct problem problem = {0};
    struct znode node;

    problem.error = read_node(request, view, with_data, &node, &problem);
    if (problem.error == ERROR_NO_NODE && query_has(&request->query, QUERY_AT))
        problem_set(&problem, ERROR_NO_NODE, "%.400s did not exist at that zxid",
                    request_path(request));
    else if (problem.error == ERROR_NO_NODE)
        problem_set(&problem, ERROR_NO_NODE, "%.400s does not exist", request_path(request));
    if (problem.error == ERROR_OK)
        problem.error = precondition_read(&request->headers, &node.stat, &problem);
    if (problem.error != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    if (with_data && wants_raw(request))
        write_raw(request, &node);
    else
        write_json(request, &node, with_data);
    reply_check_unchanged(request);
}

// Searches the history for the old value.
static void answer_at(struct request *request, struct view *view)
{
    long_read(request, view, answer, NULL);
}

void znode_get(struct request *request)
{
    enum view_kind kind = (enum view_kind)request->query.value[QUERY_VIEW];
    struct problem problem = {0};

    if (check_fits(request, kind, &problem) != ERROR_OK ||
        check_poll(request, kind, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else if (query_has(&request->query, QUERY_AT))
        read_then(request, answer_at);
    else if (kind == VIEW_OBJECT)
        znode_object(request);
    else if (kind == VIEW_UNFINISHED)
        read_then(request, znode_unfinished_list);
    else if (kind != VIEW_CHILDREN && kind != VIEW_TREE)
        poll_get(request, POLL_NODE, answer);
    else if (znode_export_wanted(request))
        read_then(request, znode_export);
    else
        znode_list(request);
}
