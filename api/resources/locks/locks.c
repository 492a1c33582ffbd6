// SPDX-License-Identifier: Apache-2.0
// GET /v1/locks: all held locks, in the order of their tokens. A page also ends after a bounded
// scan, because sessions, group members and waiters lie between the holders. A small cache avoids
// reading the same queue again.
#include "api/access/access.h"
#include "api/reply.h"
#include "api/read.h"
#include "api/handlers.h"
#include "api/resources/locks/queue.h"
#include "api/resources/locks/session.h"
#include "base/hash.h"

enum { SCANNED_MAX = 10000, QUEUES_REMEMBERED = 64 };

struct known_queue {
    struct hash128 path;
    struct queue_count count;
    bool is_long;   // it has more than QUEUE_ENTRIES_MAX entries
    bool is_hidden; // by its access list
};

struct listing {
    struct request *request;
    struct view *view;
    struct list_page *page;
    uint32_t scanned; // queue entries and their ancestors read so far
    struct known_queue queues[QUEUES_REMEMBERED];
    enum error error;
};

static uint32_t depth_of(const char *path, size_t length)
{
    uint32_t depth = 0;

    for (size_t i = 0; i < length; i++)
        depth += path[i] == '/';
    return depth;
}

static enum error read_queue_of(struct listing *listing, const char *path, size_t length,
                                const struct known_queue **found)
{
    struct hash128 hash = hash128(path, length, 0);
    struct known_queue *queue = &listing->queues[hash.low % QUEUES_REMEMBERED];

    *found = queue;
    if (hash128_equal(queue->path, hash))
        return ERROR_OK;
    enum error error = queue_count(listing->view, path, length, &queue->count);
    queue->path = hash;
    queue->is_long = error == ERROR_TOO_MANY_NODES;
    queue->is_hidden = error == ERROR_NO_AUTH;
    listing->scanned += queue->count.entries + depth_of(path, length);
    if (!queue->is_long)
        return queue->is_hidden ? ERROR_OK : error;
    queue->count.waiting = QUEUE_ENTRIES_MAX;
    return ERROR_OK;
}

static bool is_held(struct listing *listing, const struct lock_entry_info *entry,
                    const struct lock_entry_name *own, const struct known_queue *queue)
{
    struct lock_entry_ahead ahead;

    if (queue->is_hidden)
        return false;
    // Two entries from format 18 can share LOCK_ENTRY_NUMBER_MAX.
    if (!queue->is_long && own->number != LOCK_ENTRY_NUMBER_MAX)
        return own->number <= queue->count.last;
    listing->error = view_lock_entry_ahead(listing->view, entry->node.stat.czxid,
                                           own->sort == LOCK_ENTRY_SLOT ? own->slots : 1, &ahead);
    return listing->error == ERROR_OK && lock_entry_holds(own, &ahead);
}

static void write_one(struct json_writer *json, const struct lock_entry_info *entry,
                      uint32_t waiting)
{
    json_open(json, '{');
    json_member_text(json, "path", entry->path,
                     path_parent_length(entry->path, entry->path_length));
    json_member_number(json, "token", entry->node.stat.czxid);
    json_member_text(json, "value", entry->node.data, entry->node.stat.data_length);
    json_member_number(json, "ctime", entry->node.stat.ctime);
    json_member_number(json, "waiting", waiting);
    json_close(json, '}');
}

static bool write_held(void *context, const struct lock_entry_info *entry)
{
    struct listing *listing = context;
    size_t length = path_parent_length(entry->path, entry->path_length);
    const struct known_queue *queue;
    struct lock_entry_name own;

    if (!lock_entry_name_read(entry->path + length + 1, entry->path_length - length - 1, &own) ||
        own.sort == LOCK_ENTRY_MEMBER)
        return true;
    if (!queue_is_listed(listing->page, listing->view, entry) ||
        access_level(listing->request, entry->path, entry->path_length) < LEVEL_READ)
        return true;
    if (listing->scanned >= QUEUE_ENTRIES_MAX)
        return false;
    listing->error = read_queue_of(listing, entry->path, length, &queue);
    if (listing->error != ERROR_OK || !is_held(listing, entry, &own, queue))
        return listing->error == ERROR_OK;
    if (listing->page->count == listing->page->most ||
        listing->request->reply.body.length >= listing->request->service->limits.page_bytes)
        return false;
    listing->page->count++;
    write_one(&listing->page->json, entry, queue->count.waiting);
    return true;
}

static void list(struct request *request, struct view *view)
{
    struct id_page *page = request->kept;
    struct listing listing = {
        .request = request, .view = view, .page = list_page_open(request, "locks")};

    if (!queue_search_denied(listing.page, view))
        return;
    enum error error =
        view_lock_entries(view, &page->last, SCANNED_MAX, write_held, &listing, &page->list.more);
    id_page_close(page, listing.error != ERROR_OK ? listing.error : error);
}

void locks_get(struct request *request)
{
    if (id_page_keep(request))
        read_then(request, list);
}
