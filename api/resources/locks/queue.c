// SPDX-License-Identifier: Apache-2.0
// GET /v1/locks/{path}. The children are sorted by number, and one pass over them finds the holders
// by the rule of lock_entries.h. Only the values of the entries that are shown are read.
#include "api/resources/locks/queue.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/access/access.h"
#include "api/long_read.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/handlers.h"
#include "api/watching/poll.h"

enum { SHOWN_MAX = 1000 }; // for holders, and again for waiters

struct queue_item {
    struct lock_entry_name entry;
    uint64_t czxid;
    size_t name; // offset into queue.names
    size_t name_length;
    bool holds;
};

struct queue {
    struct buffer queue_items; // array of struct queue_item
    struct buffer names;
    struct queue_item *sorted; // the data of `queue_items`
    uint32_t count;
};

static bool gather(void *context, const struct znode *node)
{
    struct queue *queue = context;
    struct queue_item queue_item = {
        .czxid = node->stat.czxid, .name = queue->names.length, .name_length = node->name_length};

    if (!lock_entry_name_read(node->name, node->name_length, &queue_item.entry) ||
        queue_item.entry.sort == LOCK_ENTRY_MEMBER)
        return true;
    if (queue->queue_items.length / sizeof queue_item >= QUEUE_ENTRIES_MAX ||
        queue->names.length > (size_t)QUEUE_ENTRIES_MAX * ZNODE_NAME_MAX)
        return false;
    buffer_append(&queue->names, node->name, node->name_length);
    buffer_append(&queue->queue_items, &queue_item, sizeof queue_item);
    return true;
}

static int compare_ranks(struct queue_rank left, struct queue_rank right)
{
    if (left.number == right.number)
        return (left.czxid > right.czxid) - (left.czxid < right.czxid);
    return (left.number > right.number) - (left.number < right.number);
}

static struct queue_rank rank_of(const struct queue_item *item)
{
    return (struct queue_rank){item->entry.number, item->czxid};
}

static int by_rank(const void *a, const void *b)
{
    return compare_ranks(rank_of(a), rank_of(b));
}

static void mark_holders(struct queue *queue)
{
    uint32_t writers = 0;

    for (uint32_t i = 0; i < queue->count; i++) {
        const struct lock_entry_name *entry = &queue->sorted[i].entry;
        uint32_t ahead = entry->sort == LOCK_ENTRY_READER ? writers : i;
        queue->sorted[i].holds = ahead < (entry->sort == LOCK_ENTRY_SLOT ? entry->slots : 1u);
        writers += entry->sort != LOCK_ENTRY_READER;
    }
}

static enum error read_queue(struct view *view, const char *path, size_t length,
                             struct queue *queue)
{
    struct znode parent;
    bool more;

    enum error error =
        view_children(view, path, length, NULL, 0, false, gather, queue, &parent, &more);
    queue->sorted = (struct queue_item *)(void *)queue->queue_items.data;
    queue->count = (uint32_t)(queue->queue_items.length / sizeof *queue->sorted);
    if (error != ERROR_OK)
        return error == ERROR_NO_NODE ? ERROR_OK : error;
    if (more)
        return ERROR_TOO_MANY_NODES;
    if (queue->count > 0)
        qsort(queue->sorted, queue->count, sizeof *queue->sorted, by_rank);
    mark_holders(queue);
    return ERROR_OK;
}

static void queue_deinit(struct queue *queue)
{
    buffer_deinit(&queue->queue_items);
    buffer_deinit(&queue->names);
}

enum error queue_count(struct view *view, const char *path, size_t length,
                       struct queue_count *count)
{
    struct queue queue = {0};

    enum error error = read_queue(view, path, length, &queue);
    *count = (struct queue_count){0};
    for (uint32_t i = 0; i < queue.count && error == ERROR_OK; i++) {
        if (queue.sorted[i].holds)
            count->last[queue.sorted[i].entry.sort] = rank_of(&queue.sorted[i]);
        else
            count->waiting++;
    }
    queue_deinit(&queue);
    return error;
}

// Among the entries of one sort, the holders come first, because none overtakes a waiting one.
bool queue_is_holder(const struct queue_count *count, const struct queued_entry *entry)
{
    const struct queue_rank own = {entry->name.number, entry->info.node.stat.czxid};

    return compare_ranks(own, count->last[entry->name.sort]) <= 0;
}

enum error queue_read_value(struct view *view, const char *path, size_t length, struct znode *node)
{
    enum error error = view_get(view, path, length, false, node);

    if (error == ERROR_OK && node->stat.data_length <= LOCK_ENTRY_VALUE_MAX)
        return view_get(view, path, length, true, node);
    node->stat.data_length = 0;
    return error;
}

void queue_write_session(struct json_writer *json, const struct znode *entry)
{
    char id[SESSION_ID_MAX];

    if (entry->lock_entry || entry->stat.owner == 0)
        return;
    session_id_write(id, entry->stat.owner);
    json_member_string(json, "session", id);
}

void queue_write_entry(struct json_writer *json, const struct znode *entry, const char *path,
                       size_t length, uint32_t ahead)
{
    json_open(json, '{');
    if (ahead > 0) {
        json_member_number(json, "ahead", ahead);
    }
    if (entry->lock_entry) {
        json_member_number(json, "token", entry->stat.czxid);
    }
    queue_write_session(json, entry);
    json_member_text(json, "value", entry->data, entry->stat.data_length);
    json_member_number(json, "ctime", entry->stat.ctime);
    json_member_text(json, "path", path, length);
    json_close(json, '}');
}

// One pass over the holders or over the waiters. Each entry is written to `json`, or as a raw
// value.
struct walk {
    struct request *request;
    struct view *view;
    const struct queue *queue;
    struct json_writer *json; // NULL: write only the values
    struct buffer path;       // scratch
    struct denied denied;
};

static enum error write_one(struct walk *walk, const struct queue_item *queue_item, uint32_t ahead)
{
    const struct request *request = walk->request;
    struct buffer *path = &walk->path;
    struct znode node;

    buffer_clear(path);
    buffer_append(path, request_path(request), request->path_length);
    buffer_u8(path, '/');
    buffer_append(path, walk->queue->names.data + queue_item->name, queue_item->name_length);
    enum error error =
        access_level(request, (const char *)path->data, path->length) < LEVEL_READ
            ? ERROR_NO_AUTH
            : queue_read_value(walk->view, (const char *)path->data, path->length, &node);
    if (error == ERROR_NO_AUTH)
        denied_add(&walk->denied, (const char *)path->data, path->length);
    if (error != ERROR_OK)
        return error == ERROR_NO_AUTH ? ERROR_OK : error;
    if (walk->json == NULL) {
        buffer_append(&walk->request->reply.body, node.data, node.stat.data_length);
        buffer_u8(&walk->request->reply.body, '\n');
        return ERROR_OK;
    }
    queue_write_entry(walk->json, &node, (const char *)path->data, path->length, ahead);
    return ERROR_OK;
}

static enum error write_entries(struct walk *walk, bool holding)
{
    const struct queue *queue = walk->queue;
    enum error error = ERROR_OK;
    uint32_t shown = 0;

    for (uint32_t i = 0; i < queue->count && shown < SHOWN_MAX && error == ERROR_OK; i++) {
        if (queue->sorted[i].holds != holding)
            continue;
        error = write_one(walk, &queue->sorted[i], holding ? 0 : i);
        shown++;
    }
    return error;
}

static enum error write_line(struct walk *walk)
{
    struct request *request = walk->request;
    struct json_writer json = reply_json(request, 200);

    walk->json = &json;
    json_open(&json, '{');
    json_member_text(&json, "path", request_path(request), request->path_length);
    json_key(&json, "held");
    json_open(&json, '[');
    enum error error = write_entries(walk, true);
    json_close(&json, ']');
    json_key(&json, "waiting");
    json_open(&json, '[');
    if (error == ERROR_OK)
        error = write_entries(walk, false);
    json_close(&json, ']');
    denied_write(&walk->denied, &json);
    json_close(&json, '}');
    json_end(&json);
    return error;
}

static enum error write_values(struct walk *walk)
{
    walk->request->reply.status = 200;
    walk->request->reply.content_type = "text/plain; charset=utf-8";
    walk->request->reply.raw = true;
    return write_entries(walk, true);
}

// Replies with the holders and the waiters, or with ?raw the values of the holders.
static void list_queue(struct request *request, struct view *view)
{
    struct queue queue = {0};
    struct walk walk = {.request = request, .view = view, .queue = &queue};
    struct problem problem = {0};

    problem.error = read_queue(view, request_path(request), request->path_length, &queue);
    if (problem.error == ERROR_OK)
        problem.error =
            request->query.value[QUERY_RAW] != 0 ? write_values(&walk) : write_line(&walk);
    request->reply.denied = walk.denied.count > 0;
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    queue_deinit(&queue);
    buffer_deinit(&walk.path);
    denied_deinit(&walk.denied);
}

// ---- The lists of all locks and all groups ------------------------------------------------------

bool queue_search_denied(struct list_page *page, struct view *view)
{
    struct problem problem = {0};

    problem.error = denied_search_anywhere(&page->denied, &page->request->auth.principal, view);
    if (problem.error == ERROR_NO_AUTH && page->denied.count > 0)
        problem_set(&problem, ERROR_NO_AUTH,
                    "the access list of %.300s hides all locks and groups from you; ask for one by "
                    "its path, or get the permission r in that list",
                    (const char *)page->denied.paths.data);
    if (problem.error != ERROR_OK)
        reply_problem(page->request, &problem);
    return problem.error == ERROR_OK;
}

bool queue_is_listed(struct list_page *page, struct view *view, const struct lock_entry_info *entry)
{
    return !entry->node.denied &&
           denied_admits(&page->denied, &page->request->auth.principal, view, entry->path,
                         path_parent_length(entry->path, entry->path_length));
}

// ---- Requests -----------------------------------------------------------------------------------

enum error queue_check_path(const struct request *request, struct problem *problem)
{
    if (request->path_length > 1 && !request->trailing_slash)
        return ERROR_OK;
    return problem_set(problem, ERROR_BAD_PATH,
                       "a lock or group needs a name that does not end with a slash, such as "
                       "/v1/locks/jobs/report");
}

enum error queue_find(const struct request *request, struct view *view, uint64_t token,
                      struct lock_entry_info *info, struct problem *problem)
{
    problem->error = view_lock_entry(view, token, info);
    if (problem->error == ERROR_OK &&
        path_parent_length(info->path, info->path_length) == request->path_length &&
        memcmp(info->path, request_path(request), request->path_length) == 0)
        return ERROR_OK;
    if (problem->error != ERROR_OK && problem->error != ERROR_LOCK_LOST)
        return problem->error;
    return problem_set(problem, ERROR_LOCK_LOST,
                       "entry %" PRIu64 " has ended; another client may hold the lock", token);
}

bool queue_find_readable(struct request *request, struct view *view, struct lock_entry_info *info)
{
    struct problem problem = {0};

    if (queue_find(request, view, queue_token(request), info, &problem) == ERROR_OK &&
        info->node.denied)
        problem.error = ERROR_NO_AUTH;
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    return problem.error == ERROR_OK;
}

bool queue_entry_waits(struct view *view, uint64_t token)
{
    struct lock_entry_ahead ahead;
    struct lock_entry_info info;
    struct lock_entry_name name;

    if (view_lock_entry(view, token, &info) != ERROR_OK)
        return false;
    size_t start = path_parent_length(info.path, info.path_length) + 1;
    return lock_entry_name_read(info.path + start, info.path_length - start, &name) &&
           view_lock_entry_ahead(view, token, name.sort == LOCK_ENTRY_SLOT ? name.slots : 1,
                                 &ahead) == ERROR_OK &&
           !lock_entry_holds(&name, &ahead);
}

void queue_reply_entry(struct request *request, const struct lock_entry_info *info)
{
    struct json_writer json = reply_json(request, 200);

    queue_write_entry(&json, &info->node, info->path, info->path_length, 0);
    json_end(&json);
}

void queue_show(struct request *request, struct view *view)
{
    struct lock_entry_info info;

    if (queue_find_readable(request, view, &info))
        queue_reply_entry(request, &info);
}

static void answer_list(struct request *request, struct view *view)
{
    long_read(request, view, *(read_answer *)request->kept, NULL);
}

void queue_get(struct request *request, read_answer list)
{
    struct problem problem = {0};

    *(read_answer *)request_keep(request, sizeof list, NULL) = list;
    if (queue_check_path(request, &problem) != ERROR_OK ||
        poll_check_cluster(request, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else if (query_has(&request->query, QUERY_TOKEN))
        read_lock_entry(request, queue_token(request), queue_show);
    else
        poll_get(request, POLL_ENTRIES, poll_wanted(request) ? list : answer_list);
}

void lock_get(struct request *request)
{
    queue_get(request, list_queue);
}
