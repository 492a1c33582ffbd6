// SPDX-License-Identifier: Apache-2.0
// GET /v1/groups: the groups and their sizes. Only entries have an index, so the list walks through
// all entries, and shows a group when it reaches the group's oldest one. If that member leaves
// between two pages, the group comes again, but none is missed.
#include "api/access/access.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/handlers.h"
#include "api/resources/locks/queue.h"
#include "api/resources/locks/session.h"

enum { SCANNED_MAX = 10000, PATH_BYTES_PER_STEP = 16 };

static const char MEMBER_PREFIX[] = "member-";

struct listing {
    struct request *request;
    struct view *view;
    struct list_page *page;
    uint64_t steps; // the work for this page: children, and the paths that led to them
    enum error error;
};

// A walk through the children of one group.
struct tally {
    const struct request *request;
    const char *group;
    size_t group_length;
    struct buffer path; // scratch
    uint32_t children;
    uint32_t members;
    uint64_t oldest; // the token of the first member that has one
};

static bool is_member_entry(const char *name, size_t length)
{
    struct lock_entry_name entry;

    return lock_entry_name_read(name, length, &entry) && entry.sort == LOCK_ENTRY_MEMBER;
}

static bool is_visible(struct tally *tally, const struct znode *child)
{
    return access_reads_child(tally->request, tally->group, tally->group_length, child,
                              &tally->path);
}

static bool find_oldest(void *context, const struct znode *child)
{
    struct tally *tally = context;

    if (child->lock_entry && is_member_entry(child->name, child->name_length) &&
        is_visible(tally, child))
        tally->oldest = child->stat.czxid;
    return ++tally->children < QUEUE_ENTRIES_MAX && tally->oldest == 0;
}

static bool count_member(void *context, const struct znode *child)
{
    struct tally *tally = context;

    tally->members +=
        (child->kind == ZNODE_EPHEMERAL || child->lock_entry) && is_visible(tally, child);
    return ++tally->children < 2 * QUEUE_ENTRIES_MAX;
}

// Returns the size of the group if this is its oldest entry that the user may read, and else 0.
static uint32_t count_at_oldest(struct listing *listing, const struct lock_entry_info *entry,
                                size_t length)
{
    struct tally tally = {
        .request = listing->request, .group = entry->path, .group_length = length};
    struct znode parent;
    bool more;

    enum error error =
        view_children(listing->view, entry->path, length, MEMBER_PREFIX, sizeof MEMBER_PREFIX - 1,
                      false, find_oldest, &tally, &parent, &more);
    if (error == ERROR_OK && tally.oldest == entry->node.stat.czxid)
        error = view_children(listing->view, entry->path, length, NULL, 0, false, count_member,
                              &tally, &parent, &more);
    listing->error = error == ERROR_NO_AUTH ? ERROR_OK : error;
    listing->steps += (uint64_t)tally.children * (1 + length / PATH_BYTES_PER_STEP);
    buffer_deinit(&tally.path);
    return tally.members;
}

static bool write_group(void *context, const struct lock_entry_info *entry)
{
    struct listing *listing = context;
    struct list_page *page = listing->page;
    size_t length = path_parent_length(entry->path, entry->path_length);

    if (!is_member_entry(entry->path + length + 1, entry->path_length - length - 1) ||
        !queue_is_listed(page, listing->view, entry))
        return true;
    if (listing->steps >= QUEUE_ENTRIES_MAX)
        return false;
    uint32_t members = count_at_oldest(listing, entry, length);
    if (listing->error != ERROR_OK || members == 0)
        return listing->error == ERROR_OK;
    if (page->count == page->most ||
        listing->request->reply.body.length >= listing->request->service->limits.page_bytes)
        return false;
    page->count++;
    json_open(&page->json, '{');
    json_member_text(&page->json, "path", entry->path, length);
    json_member_number(&page->json, "members", members);
    json_close(&page->json, '}');
    return true;
}

static void list(struct request *request, struct view *view)
{
    struct id_page *page = request->kept;
    struct listing listing = {
        .request = request, .view = view, .page = list_page_open(request, "groups")};

    if (!queue_search_denied(listing.page, view))
        return;
    enum error error =
        view_lock_entries(view, &page->last, SCANNED_MAX, write_group, &listing, &page->list.more);
    id_page_close(page, listing.error != ERROR_OK ? listing.error : error);
}

void groups_get(struct request *request)
{
    if (id_page_keep(request))
        read_then(request, list);
}
