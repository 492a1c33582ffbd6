// SPDX-License-Identifier: Apache-2.0
// GET /v1/locks: the holders of all locks, in the order of their tokens or sessions. They are found
// among the ephemerals, so the rest of the tree costs nothing. A page also ends after a bounded
// amount of work, because other ephemerals and waiters lie between the holders.
#include <stdlib.h>
#include <string.h>

#include "api/access/access.h"
#include "api/reply.h"
#include "api/read.h"
#include "api/handlers.h"
#include "api/resources/locks/queue.h"
#include "base/map.h"
#include "base/memory.h"

enum {
    EPHEMERALS_MAX = 50000,               // that a page looks at
    STEPS_MAX = QUEUE_ENTRIES_MAX,        // of a page; a child or an ancestor of a queue is one
    ENTRY_STEPS = 10,                     // for each entry that is found among the ephemerals
    CHILDREN_MAX = 2 * QUEUE_ENTRIES_MAX, // a queue with more is not read
};

struct locks_page {
    struct list_page list;        // must be first, for list_page_open
    struct queued_position after; // the last ephemeral looked at; initially from the cursor
};

struct known_queue {
    struct queue_count count; // has no holders if an access list hides the queue
    bool is_long;             // it has more than QUEUE_ENTRIES_MAX entries, or CHILDREN_MAX
};

struct listing {
    struct request *request;
    struct view *view;
    struct list_page *page;
    uint64_t steps;
    struct map queues; // znode id -> struct known_queue, owned; a page reads each queue once
    enum error error;
};

// ---- Holders ------------------------------------------------------------------------------------

static uint32_t depth_of(const char *path, size_t length)
{
    uint32_t depth = 0;

    for (size_t i = 0; i < length; i++)
        depth += path[i] == '/';
    return depth;
}

static enum error read_queue_of(struct listing *listing, const struct queued_entry *entry,
                                const struct known_queue **found)
{
    const char *path = entry->info.path;
    size_t length = path_parent_length(path, entry->info.path_length);
    enum error error = ERROR_TOO_MANY_NODES;

    *found = map_get(&listing->queues, entry->queue);
    if (*found != NULL)
        return ERROR_OK;
    struct known_queue *queue = memory_zalloc(sizeof *queue);
    map_put(&listing->queues, entry->queue, queue);
    *found = queue;
    if (entry->queue_children <= CHILDREN_MAX) {
        error = queue_count(listing->view, path, length, &queue->count);
        listing->steps += entry->queue_children + depth_of(path, length);
    }
    queue->is_long = error == ERROR_TOO_MANY_NODES;
    if (queue->is_long)
        queue->count.waiting = QUEUE_ENTRIES_MAX;
    return queue->is_long || error == ERROR_NO_AUTH ? ERROR_OK : error;
}

// In a long queue, only an entry with a token can be checked, by looking back from it. A queue that
// is too crowded even for that must not fail the list of all other locks.
static enum error find_holds(struct listing *listing, const struct queued_entry *entry,
                             const struct known_queue *queue, bool *holds)
{
    const struct lock_entry_name *own = &entry->name;
    struct lock_entry_ahead ahead;

    *holds = queue_is_holder(&queue->count, entry);
    if (!queue->is_long || !entry->info.node.lock_entry)
        return ERROR_OK;
    enum error error = view_lock_entry_ahead(listing->view, entry->info.node.stat.czxid,
                                             own->sort == LOCK_ENTRY_SLOT ? own->slots : 1, &ahead);
    *holds = error == ERROR_OK && lock_entry_holds(own, &ahead);
    listing->steps += error == ERROR_OK ? ahead.count : LOCK_ENTRY_FOREIGN_MAX;
    return error == ERROR_TOO_MANY_NODES ? ERROR_OK : error;
}

// Every item has a token. That of a ZooKeeper client is 0, which no request accepts.
static enum error write_one(struct listing *listing, const struct lock_entry_info *entry,
                            uint32_t waiting)
{
    struct json_writer *json = &listing->page->json;
    struct znode node;

    enum error error = queue_read_value(listing->view, entry->path, entry->path_length, &node);
    if (error != ERROR_OK)
        return error;
    listing->page->count++;
    json_open(json, '{');
    json_member_text(json, "path", entry->path,
                     path_parent_length(entry->path, entry->path_length));
    json_member_number(json, "token", node.lock_entry ? node.stat.czxid : 0);
    queue_write_session(json, &node);
    json_member_text(json, "value", node.data, node.stat.data_length);
    json_member_number(json, "ctime", node.stat.ctime);
    json_member_number(json, "waiting", waiting);
    json_close(json, '}');
    return ERROR_OK;
}

static bool write_held(void *context, const struct queued_entry *entry)
{
    struct listing *listing = context;
    const struct lock_entry_info *info = &entry->info;
    const struct known_queue *queue;
    bool holds = false;

    if (listing->steps >= STEPS_MAX)
        return false;
    listing->steps += ENTRY_STEPS;
    if (!queue_is_listed(listing->page, listing->view, info) ||
        access_level(listing->request, info->path, info->path_length) < LEVEL_READ)
        return true;
    listing->error = read_queue_of(listing, entry, &queue);
    if (listing->error == ERROR_OK)
        listing->error = find_holds(listing, entry, queue, &holds);
    if (!holds)
        return listing->error == ERROR_OK;
    if (listing->page->count == listing->page->most ||
        listing->request->reply.body.length >= listing->request->service->limits.page_bytes)
        return false;
    listing->error = write_one(listing, info, queue->count.waiting);
    return listing->error == ERROR_OK;
}

// ---- Pages --------------------------------------------------------------------------------------

// A cursor is a token or session. If the page ends among the znodes of a session, a slash and the
// id of a znode follow.
static void write_cursor(struct buffer *into, struct queued_position after)
{
    char id[SESSION_ID_MAX];

    session_id_write(id, after.owner);
    buffer_text(into, id);
    if (after.node == UINT64_MAX)
        return;
    session_id_write(id, after.node);
    buffer_printf(into, "/%s", id);
}

static bool parse_cursor(const struct buffer *cursor, struct queued_position *after)
{
    const char *text = (const char *)cursor->data;
    const char *slash = cursor->length > 0 ? memchr(text, '/', cursor->length) : NULL;
    size_t length = slash != NULL ? (size_t)(slash - text) : cursor->length;

    after->node = UINT64_MAX;
    return session_id_parse(text, length, &after->owner) &&
           (slash == NULL ||
            session_id_parse(slash + 1, cursor->length - length - 1, &after->node));
}

static void list(struct request *request, struct view *view)
{
    struct locks_page *page = request->kept;
    struct listing listing = {
        .request = request, .view = view, .page = list_page_open(request, "locks")};
    uint64_t id;
    void *queue;

    if (!queue_search_denied(listing.page, view))
        return;
    enum error error = view_queued_entries(view, &page->after, EPHEMERALS_MAX, write_held, &listing,
                                           &page->list.more);
    write_cursor(&page->list.last, page->after);
    list_page_close(&page->list, listing.error != ERROR_OK ? listing.error : error);
    for (size_t at = 0; map_next(&listing.queues, &at, &id, &queue);)
        free(queue);
    map_deinit(&listing.queues);
}

void locks_get(struct request *request)
{
    struct locks_page *page = request_keep(request, sizeof *page, list_page_deinit);
    struct problem problem = {0};

    if (list_page_parse(request, &page->list, &problem) == ERROR_OK &&
        query_has(&request->query, QUERY_CURSOR) && !parse_cursor(&page->list.after, &page->after))
        problem_set(&problem, ERROR_BAD_QUERY,
                    "\"cursor\" is not the \"next\" of a page of this list");
    if (problem.error == ERROR_OK)
        read_then(request, list);
    else
        reply_problem(request, &problem);
}
