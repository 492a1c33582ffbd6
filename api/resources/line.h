// SPDX-License-Identifier: Apache-2.0
// Who stands in a line, as clients see it.
#pragma once

#include "api/request.h"
#include "storage/state/places.h"

enum { LINE_PLACES_MAX = 100000 }; // looked at in one line; above: TOO_MANY_NODES

// Whether the request's path can be one of a line. Errors: BAD_PATH.
enum error line_check_path(const struct request *request, struct problem *problem);
static inline uint64_t line_token(const struct request *request)
{
    return (uint64_t)request->query.value[QUERY_TOKEN];
}
// The entry with this token, if it is in the queue at the request's path. Errors: LOCK_LOST.
enum error line_find(const struct request *request, struct view *view, uint64_t token,
                     struct place_info *info, struct problem *problem);
// The entry that ?token names, if the user may read it. Otherwise the reply is a problem.
bool line_find_readable(struct request *request, struct view *view, struct place_info *info);
void line_reply_place(struct request *request, const struct place_info *info);
// Replies with the entry that ?token names.
void line_show(struct request *request, struct view *view);
// Serves the GET of a lock or group. Without ?token, `list` makes the reply.
void line_get(struct request *request, read_answer list);
// How many stand in a line, and who holds: the places up to a number. Errors: TOO_MANY_NODES, CORRUPT.
struct line_count {
    uint32_t places;
    uint32_t waiting;
    uint64_t last; // number of the last one that holds, if any does
};
enum error line_count(struct view *view, const char *path, size_t length, struct line_count *count);
// Writes an entry as an object: ahead (unless it is 0), token, value, ctime, path.
void line_write_place(struct json_writer *json, const struct znode *place, const char *path,
                      size_t length, uint32_t ahead);
