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
// An entry's position in its queue. Format 18 repeats the highest number; the older entry is first.
struct queue_rank {
    uint64_t number;
    uint64_t czxid;
};
// The number of a queue's waiters, and where its holders end. queue_count fills it in.
// Errors: TOO_MANY_NODES, NO_AUTH (an access list hides the queue), CORRUPT.
struct queue_count {
    uint32_t waiting;
    struct queue_rank last[LOCK_ENTRY_MEMBER + 1]; // the last holder of each sort; zero: none
};
enum error queue_count(struct view *view, const char *path, size_t length,
                       struct queue_count *count);
// Returns whether an entry of the counted queue holds the lock.
bool queue_is_holder(const struct queue_count *count, const struct queued_entry *entry);
// Reads an entry with its value. A ZooKeeper library may store a large value in its znode, so one
// above LOCK_ENTRY_VALUE_MAX is read as empty. Errors: as view_get.
enum error queue_read_value(struct view *view, const char *path, size_t length, struct znode *node);
// Writes the member "session" if the entry is an ephemeral without a token.
void queue_write_session(struct json_writer *json, const struct znode *entry);
// Writes an entry as an object: ahead (unless it is 0), token or session, value, ctime, path.
void queue_write_entry(struct json_writer *json, const struct znode *entry, const char *path,
                       size_t length, uint32_t ahead);

// ---- The lists of all locks and all groups ------------------------------------------------------

// Fills in page->denied. If the user can see nothing at all, replies with a problem and returns
// false, because an empty list would say that no lock is held.
bool queue_search_denied(struct list_page *page, struct view *view);
// Returns whether no access list hides the entry, and the user may see its lock or group.
bool queue_is_listed(struct list_page *page, struct view *view,
                     const struct lock_entry_info *entry);
