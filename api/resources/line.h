// SPDX-License-Identifier: Apache-2.0
// Reads lock queues and their entries, and writes them as replies.
#pragma once

#include "api/request.h"
#include "storage/state/places.h"

enum { LINE_PLACES_MAX = 100000 }; // the most entries read of one queue; more: TOO_MANY_NODES

// Checks that the request's path can name a lock or group. Errors: BAD_PATH.
enum error line_check_path(const struct request *request, struct problem *problem);
static inline uint64_t line_token(const struct request *request)
{
    return (uint64_t)request->query.value[QUERY_TOKEN];
}
// Finds the entry with this token in the queue at the request's path. Errors: LOCK_LOST.
enum error line_find(const struct request *request, struct view *view, uint64_t token,
                     struct place_info *info, struct problem *problem);
// Finds the entry that ?token names. If it does not exist or the user may not read it, replies with
// a problem and returns false.
bool line_find_readable(struct request *request, struct view *view, struct place_info *info);
void line_reply_place(struct request *request, const struct place_info *info);
// Replies with the entry that ?token names.
void line_show(struct request *request, struct view *view);
// Serves the GET of a lock or group. Without ?token, `list` writes the reply.
void line_get(struct request *request, read_answer list);
// The length of a queue and its holders, which are the entries up to sequence number `last`.
// line_count fills it in.
// Errors: TOO_MANY_NODES, CORRUPT.
struct line_count {
    uint32_t places;
    uint32_t waiting;
    uint64_t last; // sequence number of the last holder, if there is one
};
enum error line_count(struct view *view, const char *path, size_t length, struct line_count *count);
// Writes an entry as an object: ahead (unless it is 0), token, value, ctime, path.
void line_write_place(struct json_writer *json, const struct znode *place, const char *path,
                      size_t length, uint32_t ahead);
