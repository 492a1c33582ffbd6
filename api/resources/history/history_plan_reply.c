// SPDX-License-Identifier: Apache-2.0
// The replies of an undo: the paths of a plan, a page of its operations, and what was done.
#include "api/reply.h"
#include "api/resources/cursor.h"
#include "api/resources/history/history_lists.h"
#include "api/resources/history/history_plan.h"
#include "api/watching/event.h"
#include "api/wire/acl_json.h"
#include "base/utf8.h"
#include "storage/command/path.h"
#include "storage/view/lists.h"

enum { NEWER_PATHS_MAX = 100, NEWER_BYTES_MAX = 16 << 10 };

// ---- Operations as JSON -------------------------------------------------------------------------

// Returns the most that this JSON takes when a client writes it again. Libraries add spaces, and
// escape slashes and all characters beyond ASCII.
static size_t rewritten_length(const struct buffer *text, size_t start)
{
    size_t length = 0;

    for (size_t i = start; i < text->length; i++) {
        uint8_t byte = text->data[i];
        length += byte >= 0x7f ? 3 : byte == '/' || byte == ',' || byte == ':' ? 2 : 1;
    }
    return length;
}

// Uses base64 for a text that escapes would make longer, so that every value fits into a multi.
static void write_value(struct json_writer *json, const struct op *op)
{
    enum { SPARE_BYTES = 256 };
    const struct znode node = {.stat.data_length = (uint32_t)op->data_length,
                               .data = op->data,
                               .null_data = (op->flags & OP_NULL_DATA) != 0};
    const struct json_writer before = *json;
    size_t start = json->into->length, most = op->data_length + op->data_length / 3 + SPARE_BYTES;

    reply_write_data(json, &node, ENCODING_AUTO);
    if (rewritten_length(json->into, start) > most) {
        *json = before;
        json->into->length = start;
        reply_write_data(json, &node, ENCODING_BASE64);
    }
    if (op->next_sequence > 0)
        json_member_number(json, "next_sequence", (uint64_t)op->next_sequence);
}

static enum error check_op(const struct request *request, const struct op *op,
                           struct problem *problem)
{
    int shown = (int)(op->path_length < 300 ? op->path_length : 300);
    struct acl rest = op->acl;
    struct acl_entry entry;

    if (op->data_length > request->service->limits.body_bytes)
        return problem_set(problem, ERROR_BODY_TOO_LARGE,
                           "the old value of %.*s is larger than a multi allows "
                           "(--max-body-bytes); undo without \"ops\"",
                           shown, op->path);
    while (acl_next(&rest, &entry)) {
        if (entry.scheme == SCHEME_DIGEST &&
            !acl_permits(op->acl, &request->auth.principal, op->path, op->path_length,
                         PERMISSION_ADMIN))
            return problem_set(problem, ERROR_NO_AUTH,
                               "the access list of %.*s has a digest that you may not see (needs "
                               "\"a\"); undo without \"ops\"",
                               shown, op->path);
        if (!utf8_valid(entry.id, entry.id_length))
            return problem_set(problem, ERROR_INVALID_ACL,
                               "the access list of %.*s is not UTF-8; undo without \"ops\"", shown,
                               op->path);
    }
    return ERROR_OK;
}

enum error plan_write_op(const struct request *request, const struct op *op, struct part *part,
                         struct problem *problem)
{
    static const char *const names[] = {
        [OP_CREATE] = "create", [OP_SET] = "set", [OP_DELETE] = "delete", [OP_SET_ACL] = "set_acl"};
    struct json_writer json = {.into = &part->ops};
    size_t start = part->ops.length;

    if (check_op(request, op, problem) != ERROR_OK)
        return problem->error;
    json_open(&json, '{');
    json_member_string(&json, "op", names[op->type]);
    json_member_text(&json, "path", op->path, op->path_length);
    if (op_entry(op->type)->takes_data)
        write_value(&json, op);
    if (op->kind == ZNODE_CONTAINER)
        json_member_boolean(&json, "container", true);
    if (op->kind == ZNODE_TTL)
        json_member_number(&json, "ttl_ms", op->ttl_ms);
    if (op->acl.length > 0 || op->type == OP_SET_ACL)
        acl_json_write(&json, op->acl, true);
    if (op->type == OP_SET_ACL)
        json_member_integer(&json, "version", op->version);
    if (op->match_count > 0)
        json_member_number(&json, "mzxid", op->match[0]);
    json_close(&json, '}');
    buffer_u8(&part->ops, ',');
    part->body_bytes += rewritten_length(&part->ops, start);
    return ERROR_OK;
}

// ---- Znodes that stay ---------------------------------------------------------------------------

void plan_write_newer(const struct plan *plan, struct buffer *into)
{
    struct json_writer json = {.into = into, .comma = true};
    size_t count = 0, end = into->length + NEWER_BYTES_MAX;

    if (plan->newer == 0)
        return;
    json_key(&json, "newer");
    json_open(&json, '[');
    for (size_t i = 0; i < plan->trail.count && count < NEWER_PATHS_MAX && into->length < end;
         i++) {
        const struct trail_step *step = &plan->trail.steps[i];
        if (!plan->actions[i].newer)
            continue;
        json_put_text(&json, trail_path(&plan->trail, step), step->path_length);
        count++;
    }
    json_close(&json, ']');
    json_member_number(&json, "newer_count", plan->newer);
}

// ---- Pages --------------------------------------------------------------------------------------

enum error plan_read_cursor(const struct request *request, struct plan_cursor *cursor,
                            struct problem *problem)
{
    const struct buffer *text = &request->query.text;
    struct buffer bytes = {0};

    *cursor = (struct plan_cursor){0};
    if (!query_has(&request->query, QUERY_CURSOR))
        return ERROR_OK;
    if (cursor_decode(&bytes, (const char *)text->data, text->length - 1) && bytes.length == 16)
        *cursor = (struct plan_cursor){.digest = bytes_get_u64(bytes.data),
                                       .steps = bytes_get_u64(bytes.data + 8)};
    buffer_deinit(&bytes);
    if (cursor->steps > 0)
        return ERROR_OK;
    return problem_set(problem, ERROR_BAD_QUERY,
                       "\"cursor\" is not the \"next\" of a page of this plan");
}

static void write_next(struct json_writer *json, uint64_t digest, uint64_t steps)
{
    struct buffer text = {0};
    uint8_t bytes[16];

    bytes_put_u64(bytes, digest);
    bytes_put_u64(bytes + 8, steps);
    cursor_encode(&text, bytes, sizeof bytes);
    json_member_text(json, "next", text.data, text.length);
    buffer_deinit(&text);
}

void plan_reply_page(const struct plan *plan, const struct plan_cursor *cursor)
{
    struct json_writer json = reply_json(plan->request, 200);
    const struct part *part = &plan->part;

    json_open(&json, '{');
    json_member_number(&json, "zxid", plan->request->reply.zxid);
    json_member_number(&json, "at", plan->trail.at);
    json_key(&json, "ops");
    json_open(&json, '[');
    if (part->steps > 0)
        buffer_append(json.into, part->ops.data, part->ops.length - 1);
    json_close(&json, ']');
    plan_write_newer(plan, json.into);
    if (plan_has_more(plan))
        write_next(&json, plan->digest, cursor->steps + part->steps);
    json_close(&json, '}');
    json_end(&json);
}

// ---- Counts and paths ---------------------------------------------------------------------------

static struct json_writer open_counts(struct request *request, uint32_t created, uint32_t changed,
                                      uint32_t deleted)
{
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_number(&json, "zxid", request->reply.zxid);
    json_member_number(&json, "created", created);
    json_member_number(&json, "changed", changed);
    json_member_number(&json, "deleted", deleted);
    return json;
}

// Returns an enum change_kind.
static uint8_t event_of(const struct action *action)
{
    if (action->creates == action->deletes)
        return CHANGE_CHANGED;
    return action->creates ? CHANGE_CREATED : CHANGE_DELETED;
}

// `paths` and `events` are parallel lists, because the API defines `paths` as a list of strings.
static void write_list(const struct plan *plan, struct json_writer *json, bool paths)
{
    json_key(json, paths ? "paths" : "events");
    json_open(json, '[');
    for (size_t i = 0; i < plan->trail.count; i++) {
        const struct trail_step *step = &plan->trail.steps[i];
        if (action_writes(&plan->actions[i]) && paths)
            json_put_text(json, trail_path(&plan->trail, step), step->path_length);
        else if (action_writes(&plan->actions[i]))
            json_put_string(json, event_name(event_of(&plan->actions[i])));
    }
    json_close(json, ']');
}

static void write_changed_lists(const struct plan *plan, struct json_writer *json)
{
    size_t count = 0;

    for (size_t i = 0; i < plan->trail.count; i++) {
        const struct trail_step *step = &plan->trail.steps[i];
        if (!plan->actions[i].changes_list)
            continue;
        if (count++ == 0) {
            json_key(json, "lists");
            json_open(json, '[');
        }
        json_put_text(json, trail_path(&plan->trail, step), step->path_length);
    }
    if (count > 0)
        json_close(json, ']');
}

// Returns whether the plan restores a znode below the path, and leaves the path's list as it is.
static bool restores_below(const struct plan *plan, const char *path, size_t length)
{
    const struct trail *trail = &plan->trail;

    for (size_t i = trail_seek(trail, path, length); i < trail->count; i++) {
        const struct trail_step *step = &trail->steps[i];
        const struct action *action = &plan->actions[i];
        if (!path_is_within(trail_path(trail, step), step->path_length, path, length) ||
            (step->path_length == length && action->changes_list))
            return false;
        if (step->path_length > length && (action->creates || action->sets))
            return true;
    }
    return false;
}

struct opening {
    const struct plan *plan;
    struct json_writer *json;
};

// Writes the first znode that has got more readers since the moment, above a restored one.
static bool write_opened(void *context, const struct list_change *change)
{
    const struct opening *opening = context;
    struct znode now;

    if (view_get(opening->plan->view, change->path, change->path_length, false, &now) != ERROR_OK ||
        (lists_gained(change->before, now.acl) & PERMISSION_READ) == 0 ||
        !restores_below(opening->plan, change->path, change->path_length))
        return true;
    json_member_text(opening->json, "opened", change->path, change->path_length);
    return false;
}

// Returns the time of the earliest change that the plan undoes.
static uint64_t first_time_ms(const struct plan *plan)
{
    uint64_t first = UINT64_MAX;

    for (size_t i = 0; i < plan->trail.count; i++) {
        if (action_writes(&plan->actions[i]) && plan->trail.steps[i].time_ms < first)
            first = plan->trail.steps[i].time_ms;
    }
    return first;
}

bool plan_exceeds_run(const struct plan *plan)
{
    const struct buffer *top = &plan->trail.run_top;

    for (size_t i = 0; i < plan->trail.count && top->length > 0; i++) {
        const struct trail_step *step = &plan->trail.steps[i];
        if (action_writes(&plan->actions[i]) &&
            !path_is_within(trail_path(&plan->trail, step), step->path_length,
                            (const char *)top->data, top->length))
            return true;
    }
    return false;
}

void plan_reply_paths(const struct plan *plan)
{
    struct json_writer json =
        open_counts(plan->request, plan->created, plan->changed, plan->deleted);

    json_member_number(&json, "at", plan->trail.at);
    if (plan->part.steps > 0)
        json_member_number(&json, "since", first_time_ms(plan));
    write_list(plan, &json, true);
    write_list(plan, &json, false);
    if (plan_exceeds_run(plan))
        json_member_text(&json, "top", plan->trail.run_top.data, plan->trail.run_top.length);
    write_changed_lists(plan, &json);
    view_list_changes(plan->view, plan->trail.at, write_opened, &(struct opening){plan, &json});
    plan_write_newer(plan, json.into);
    if (plan->spared > 0)
        json_member_number(&json, "spared", plan->spared);
    if (plan->trail.history == WATCHED_ID && plan->created > 0)
        json_member_boolean(&json, "ttl_unknown", true);
    json_close(&json, '}');
    json_end(&json);
}

void plan_reply_done(struct request *request, struct result *result, const struct buffer *newer)
{
    uint32_t counts[OP_PUT] = {0};
    struct op_result done;

    for (uint32_t i = 0; i < result->op_count; i++) {
        result_next_op(result, &done);
        counts[done.type < OP_PUT ? done.type : 0]++;
    }
    struct json_writer json =
        open_counts(request, counts[OP_CREATE], counts[OP_SET], counts[OP_DELETE]);
    buffer_append(json.into, newer->data, newer->length);
    json_close(&json, '}');
    json_end(&json);
}
