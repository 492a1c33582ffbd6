// SPDX-License-Identifier: Apache-2.0
// Parses query parameters, whose types are defined in one table. Unknown, repeated and malformed
// parameters are refused, so that a typo is never ignored. Only `path` may be repeated.
// `_`, which libraries such as jQuery add against caches, is skipped and leaves no trace.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/wire/event_id.h"
#include "api/wire/problem.h"
#include "base/bytes.h"

// These numbers are part of the hash that identifies a repeated request (submit.c). Add a new
// parameter at the end, before QUERY_COUNT.
enum query_name {
    QUERY_RAW,
    QUERY_VIEW,
    QUERY_DETAIL,
    QUERY_ENCODING,
    QUERY_DEPTH,
    QUERY_LIMIT,
    QUERY_CURSOR,
    QUERY_CONSISTENCY,
    QUERY_MIN_ZXID,
    QUERY_PARENTS,
    QUERY_SEQUENTIAL,
    QUERY_VERSION,
    QUERY_RECURSIVE,
    QUERY_VERBOSE,
    QUERY_WAIT,
    QUERY_SINCE,
    QUERY_PATH,
    QUERY_INITIAL,
    QUERY_DATA,
    QUERY_EPHEMERAL,
    QUERY_CONTAINER,
    QUERY_TTL,
    QUERY_GRACE,
    QUERY_MATCH,
    QUERY_SAMPLE,
    QUERY_SHARED,
    QUERY_SLOTS,
    QUERY_TIMEOUT,
    QUERY_TOKEN,
    QUERY_ADD,
    QUERY_AT,
    QUERY_DRY,
    QUERY_GROUP_VIEW, // `view` of a group
    QUERY_USER,
    QUERY_LAST,
    QUERY_TIME,
    QUERY_SEEN,
    QUERY_INEXACT,
    QUERY_CONTAINS,
    QUERY_SUMMARY,
    QUERY_PASSIVE,
    QUERY_LAST_EVENT_ID,
    QUERY_OPS,
    QUERY_LEASES,
    QUERY_WIDEN,
    QUERY_UNTIL,
    QUERY_PERSISTENT,
    QUERY_COUNT
};

#define QUERY_BIT(name) (UINT64_C(1) << QUERY_##name)

// Values of the parameters that are a choice; 0 is the default.
enum view_kind { VIEW_DATA, VIEW_STAT, VIEW_CHILDREN, VIEW_TREE, VIEW_OBJECT, VIEW_UNFINISHED };
enum group_view { GROUP_MEMBERS, GROUP_PROMETHEUS };
enum detail_kind { DETAIL_NONE, DETAIL_STAT, DETAIL_DATA };
enum encoding_kind { ENCODING_AUTO, ENCODING_BASE64 };
enum consistency_kind { CONSISTENCY_LINEARIZABLE, CONSISTENCY_LOCAL };

struct query {
    uint64_t given; // QUERY_BITs
    // A flag (0 or 1), number, duration in ms or choice; 0 if not given. For `since`: the duration,
    // or 0 if it is a position. For `path`: the number of paths.
    int64_t value[QUERY_COUNT];
    struct event_id since;  // value of `since`, if it is a position
    struct buffer text;     // decoded value of `cursor`, `user` or `lastEventId`, owned
    struct buffer match;    // decoded value of `match`, owned
    struct buffer contains; // decoded value of `contains`, owned
    struct buffer paths;    // decoded values of `path`, each NUL-terminated; owned
    struct buffer scratch;  // while parsing; owned
};

// Parses the text after the '?'. `allowed` has the QUERY_BITs of the route. Overwrites `query`, and
// reuses the memory of its buffers. Errors: BAD_QUERY, with a detail that names the parameter.
enum error query_parse(struct query *query, const char *text, size_t length, uint64_t allowed,
                       struct problem *problem);
// Frees the memory in the buffers.
void query_deinit(struct query *query);
static inline bool query_has(const struct query *query, enum query_name name)
{
    return (query->given >> name & 1) != 0;
}
