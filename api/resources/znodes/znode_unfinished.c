// SPDX-License-Identifier: Apache-2.0
// See the header, and storage/state/unfinished.h.
#include "api/resources/znodes/znode_unfinished.h"

#include <inttypes.h>

#include "api/access/visible.h"
#include "api/reply.h"
#include "base/text.h"
#include "storage/view/unfinished.h"

#define ADVICE                                                                                     \
    "is unfinished. If it has stopped, run it again, or go back with `curlew undo --to %" PRIu64   \
    " %s`"

enum { LISTED_MAX = 100 };

static bool is_hidden(const struct request *request, struct view *view,
                      const struct unfinished *mark)
{
    return mark->path_length > request->path_length &&
           visible_hiding_length(&request->auth.principal, view, request->path_length, mark->path,
                                 mark->path_length) != 0;
}

static void explain(const struct unfinished *mark, struct problem *problem)
{
    const struct shell_word top = text_shell_word(mark->path, mark->path_length);

    if (mark->name_length == 0)
        problem_set(problem, ERROR_UNFINISHED_CHANGE, "`curlew rm -r %s` " ADVICE, top.text,
                    mark->czxid - 1, top.text);
    else
        problem_set(problem, ERROR_UNFINISHED_CHANGE, "`%.*s` " ADVICE, (int)mark->name_length,
                    mark->name, mark->czxid - 1, top.text);
    problem->path = mark->path;
    problem->path_length = mark->path_length;
}

bool znode_unfinished_refuses(struct request *request, struct view *view)
{
    struct unfinished mark;
    struct problem problem = {
        .error = view_first_unfinished(view, request_path(request), request->path_length, &mark)};

    if (problem.error == ERROR_MISSING)
        return false;
    if (problem.error == ERROR_OK && is_hidden(request, view, &mark))
        problem_set(&problem, ERROR_UNFINISHED_CHANGE,
                    "a change of znodes that are hidden from you is unfinished");
    else if (problem.error == ERROR_OK)
        explain(&mark, &problem);
    reply_problem(request, &problem);
    return true;
}

struct listing {
    const struct request *request;
    struct view *view;
    struct json_writer json;
    unsigned visited;
};

static bool write_mark(void *context, const struct unfinished *mark)
{
    struct listing *listing = context;
    struct json_writer *json = &listing->json;

    if (!is_hidden(listing->request, listing->view, mark)) {
        json_open(json, '{');
        json_member_text(json, "path", mark->path, mark->path_length);
        json_member_text(json, "name", mark->name, mark->name_length);
        json_member_number(json, "czxid", mark->czxid);
        json_member_number(json, "mzxid", mark->mzxid);
        json_close(json, '}');
    }
    return ++listing->visited < LISTED_MAX;
}

static enum error write_marks(struct listing *listing, const char *name, enum mark_state state)
{
    const struct request *request = listing->request;

    listing->visited = 0;
    json_key(&listing->json, name);
    json_open(&listing->json, '[');
    enum error error = view_marks(listing->view, state, request_path(request), request->path_length,
                                  write_mark, listing);
    json_close(&listing->json, ']');
    return error;
}

void znode_unfinished_list(struct request *request, struct view *view)
{
    struct listing listing = {.request = request, .view = view, .json = reply_json(request, 200)};
    struct json_writer *json = &listing.json;

    json_open(json, '{');
    json_member_text(json, "path", request_path(request), request->path_length);
    json_member_number(json, "zxid", view_position(view)->zxid);
    json_member_boolean(json, "marks", view_position(view)->format >= FORMAT_21);
    struct problem problem = {.error = write_marks(&listing, "unfinished", MARK_OPEN)};
    if (problem.error == ERROR_OK)
        problem.error = write_marks(&listing, "finished", MARK_FINISHED);
    json_close(json, '}');
    json_end(json);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}
