// SPDX-License-Identifier: Apache-2.0
// Reads lock queues and their entries, and writes them as replies.
#pragma once

#include "api/request.h"
#include "api/resources/list_page.h"
#include "storage/view/lock_entries.h"

enum { QUEUE_ENTRIES_MAX = 100000 }; // the most entries read of one queue; more: TOO_MANY_NODES

// Checks that the request's path can name a lock or group. Errors: BAD_PATH.
enum error queue_check_path(const struct request *request, struct problem *problem);
static inline uint64_t queue_token(const struct request *request)
{
    return (uint64_t)request->query.value[QUERY_TOKEN];
}
// Finds the entry with this token in the queue at the request's path. Errors: LOCK_LOST, CORRUPT.
enum error queue_find(const struct request *request, struct view *view, uint64_t token,
                      struct lock_entry_info *info, struct problem *problem);
// Finds the entry that ?token names. If it does not exist or the user may not read it, replies with
// a problem and returns false.
bool queue_find_readable(struct request *request, struct view *view, struct lock_entry_info *info);
// Returns whether the entry with this token exists, and others block it.
bool queue_entry_waits(struct view *view, uint64_t token);
void queue_reply_entry(struct request *request, const struct lock_entry_info *info);
// Replies with the entry that ?token names.
void queue_show(struct request *request, struct view *view);
// Serves the GET of a lock or group. Without ?token, `list` writes the reply.
void queue_get(struct request *request, read_answer list);
// The length of a queue and its holders, which are the entries up to sequence number `last`.
// queue_count fills it in.
// Errors: TOO_MANY_NODES, NO_AUTH (an access list hides the queue), CORRUPT.
struct queue_count {
    uint32_t entries;
    uint32_t waiting;
    uint64_t last; // sequence number of the last holder, if there is one
};
enum error queue_count(struct view *view, const char *path, size_t length,
                       struct queue_count *count);
// Writes an entry as an object: ahead (unless it is 0), token (if it has one), value, ctime, path.
void queue_write_entry(struct json_writer *json, const struct znode *entry, const char *path,
                       size_t length, uint32_t ahead);

// ---- The lists of all locks and all groups ------------------------------------------------------

// Fills in page->denied. If the user can see nothing at all, replies with a problem and returns
// false, because an empty list would say that no lock is held.
bool queue_search_denied(struct list_page *page, struct view *view);
// Returns whether no access list hides the entry, and the user may see its lock or group.
bool queue_is_listed(struct list_page *page, struct view *view,
                     const struct lock_entry_info *entry);
