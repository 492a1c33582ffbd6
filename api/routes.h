// SPDX-License-Identifier: Apache-2.0
// The route table. Routing, the Allow header, the accepted query parameters and the check against
// openapi.yaml are all derived from it.
#pragma once

#include "api/query.h"

#define QUERIES_NONE UINT64_C(0)
#define QUERIES_READ                                                                               \
    (QUERY_BIT(RAW) | QUERY_BIT(VIEW) | QUERY_BIT(DETAIL) | QUERY_BIT(ENCODING) |                  \
     QUERY_BIT(DEPTH) | QUERY_BIT(MATCH) | QUERY_BIT(LIMIT) | QUERY_BIT(CURSOR) |                  \
     QUERY_BIT(CONSISTENCY) | QUERY_BIT(MIN_ZXID) | QUERY_BIT(CONTAINS) | QUERY_BIT(PERSISTENT))
#define QUERIES_POLL (QUERIES_READ | QUERY_BIT(WAIT) | QUERY_BIT(SINCE))
#define QUERIES_GET  (QUERIES_POLL | QUERY_BIT(AT))
#define QUERIES_WATCH                                                                              \
    (QUERY_BIT(RECURSIVE) | QUERY_BIT(INITIAL) | QUERY_BIT(DATA) | QUERY_BIT(SINCE) |              \
     QUERY_BIT(SAMPLE) | QUERY_BIT(LAST_EVENT_ID))
#define QUERIES_PUT   (QUERY_BIT(PARENTS) | QUERY_BIT(VERSION))
#define QUERIES_PATCH (QUERY_BIT(ADD) | QUERY_BIT(RAW) | QUERIES_PUT)
#define QUERIES_POST                                                                               \
    (QUERY_BIT(SEQUENTIAL) | QUERY_BIT(EPHEMERAL) | QUERY_BIT(CONTAINER) | QUERY_BIT(TTL) |        \
     QUERY_BIT(PARENTS))
#define QUERIES_LIST                                                                               \
    (QUERY_BIT(LIMIT) | QUERY_BIT(CURSOR) | QUERY_BIT(CONSISTENCY) | QUERY_BIT(MIN_ZXID))
#define QUERIES_HISTORY                                                                            \
    (QUERIES_LIST | QUERY_BIT(SINCE) | QUERY_BIT(AT) | QUERY_BIT(SUMMARY) | QUERY_BIT(TIME) |      \
     QUERY_BIT(CONTAINS))
#define QUERIES_REVERT                                                                             \
    (QUERY_BIT(AT) | QUERY_BIT(TIME) | QUERY_BIT(LAST) | QUERY_BIT(SEEN) | QUERY_BIT(INEXACT) |    \
     QUERY_BIT(LIMIT) | QUERY_BIT(DRY) | QUERY_BIT(OPS) | QUERY_BIT(CURSOR) | QUERY_BIT(LEASES) |  \
     QUERY_BIT(UNTIL))
#define QUERIES_STATE  (QUERY_BIT(CONSISTENCY) | QUERY_BIT(MIN_ZXID))
#define QUERIES_DELETE (QUERY_BIT(VERSION) | QUERY_BIT(RECURSIVE) | QUERY_BIT(LIMIT))

#define QUERIES_LOCK                                                                               \
    (QUERY_BIT(SHARED) | QUERY_BIT(SLOTS) | QUERY_BIT(WAIT) | QUERY_BIT(TIMEOUT) |                 \
     QUERY_BIT(GRACE) | QUERY_BIT(TTL) | QUERY_BIT(PASSIVE))
#define QUERIES_QUEUE                                                                              \
    (QUERY_BIT(RAW) | QUERY_BIT(TOKEN) | QUERY_BIT(WAIT) | QUERY_BIT(SINCE) |                      \
     QUERY_BIT(CONSISTENCY) | QUERY_BIT(MIN_ZXID))

// X(method, pattern, operation id, handler, query parameters, takes a body, needs, kind)
//
// The last two are `enum need` and `enum request_kind` (route.h). A pattern can have one variable.
// {path}, at the end of a pattern, matches the rest of the path, including slashes. Any other
// variable matches one segment.
#define ROUTE_TABLE(X)                                                                             \
    X(GET, "/v1/znodes/{path}", "znode_get", znode_get, QUERIES_GET, false, READ, READ)            \
    X(HEAD, "/v1/znodes/{path}", "znode_head", znode_get, QUERIES_POLL, false, READ, READ)         \
    X(PUT, "/v1/znodes/{path}", "znode_put", znode_put, QUERIES_PUT, true, WRITE, WRITE)           \
    X(POST, "/v1/znodes/{path}", "znode_post", znode_post, QUERIES_POST, true, WRITE, WRITE)       \
    X(PATCH, "/v1/znodes/{path}", "znode_patch", znode_patch, QUERIES_PATCH, true, WRITE, WRITE)   \
    X(DELETE, "/v1/znodes/{path}", "znode_delete", znode_delete, QUERIES_DELETE, false, WRITE,     \
      DELETE)                                                                                      \
    X(GET, "/v1/znodes", "root_znode_get", znode_get, QUERIES_GET, false, READ, READ)              \
    X(HEAD, "/v1/znodes", "root_znode_head", znode_get, QUERIES_POLL, false, READ, READ)           \
    X(PUT, "/v1/znodes", "root_znode_put", znode_put, QUERIES_PUT, true, WRITE, WRITE)             \
    X(POST, "/v1/znodes", "root_znode_post", znode_post, QUERIES_POST, true, WRITE, WRITE)         \
    X(PATCH, "/v1/znodes", "root_znode_patch", znode_patch, QUERIES_PATCH, true, WRITE, WRITE)     \
    X(DELETE, "/v1/znodes", "root_znode_delete", znode_delete, QUERIES_DELETE, false, WRITE,       \
      DELETE)                                                                                      \
    X(POST, "/v1/multi", "multi_post", multi_post, QUERIES_NONE, true, USER, MULTI)                \
    X(GET, "/v1/watch/{path}", "watch_get", watch_get, QUERIES_WATCH, false, READ, WATCH)          \
    X(GET, "/v1/watch", "watch_paths_get", watch_get, QUERIES_WATCH | QUERY_BIT(PATH), false,      \
      READ, WATCH)                                                                                 \
    X(GET, "/v1/locks/{path}", "lock_get", lock_get, QUERIES_QUEUE, false, READ, READ)             \
    X(POST, "/v1/locks/{path}", "lock_post", lock_post, QUERIES_LOCK, true, WRITE, WATCH)          \
    X(PUT, "/v1/locks/{path}", "lock_put", lock_put, QUERY_BIT(TOKEN), true, WRITE, WRITE)         \
    X(DELETE, "/v1/locks/{path}", "lock_delete", lock_delete, QUERY_BIT(TOKEN), false, WRITE,      \
      DELETE)                                                                                      \
    X(GET, "/v1/locks", "locks_get", locks_get, QUERIES_LIST, false, USER, READ)                   \
    X(GET, "/v1/groups/{path}", "group_get", group_get, QUERIES_QUEUE | QUERY_BIT(GROUP_VIEW),     \
      false, READ, READ)                                                                           \
    X(POST, "/v1/groups/{path}", "group_post", lock_post,                                          \
      QUERY_BIT(TIMEOUT) | QUERY_BIT(GRACE) | QUERY_BIT(TTL) | QUERY_BIT(PASSIVE), true, WRITE,    \
      WATCH)                                                                                       \
    X(PUT, "/v1/groups/{path}", "group_put", lock_put, QUERY_BIT(TOKEN), true, WRITE, WRITE)       \
    X(DELETE, "/v1/groups/{path}", "group_delete", lock_delete, QUERY_BIT(TOKEN), false, WRITE,    \
      DELETE)                                                                                      \
    X(GET, "/v1/groups", "groups_get", groups_get, QUERIES_LIST, false, USER, READ)                \
    X(GET, "/v1/history/{path}", "history_get", history_get, QUERIES_HISTORY, false, READ, READ)   \
    X(PUT, "/v1/history/{path}", "history_put", history_put, QUERIES_NONE, false, OPERATOR, WRITE) \
    X(POST, "/v1/history/{path}", "history_post", history_post, QUERIES_REVERT, false, WRITE,      \
      MULTI)                                                                                       \
    X(DELETE, "/v1/history/{path}", "history_delete", history_delete, QUERIES_NONE, false,         \
      OPERATOR, DELETE)                                                                            \
    X(GET, "/v1/history", "root_history_get", history_get, QUERIES_HISTORY, false, READ, READ)     \
    X(POST, "/v1/history", "root_history_post", history_post, QUERIES_REVERT, false, WRITE, MULTI) \
    X(DELETE, "/v1/old-values/{path}", "old_values_delete", old_delete, QUERIES_NONE, false,       \
      OPERATOR, DELETE)                                                                            \
    X(DELETE, "/v1/old-changes", "old_changes_delete", old_delete, QUERIES_NONE, false, OPERATOR,  \
      DELETE)                                                                                      \
    X(GET, "/v1/acl/{path}", "acl_get", acl_get, QUERIES_STATE, false, READ, READ)                 \
    X(PUT, "/v1/acl/{path}", "acl_put", acl_put, QUERY_BIT(VERSION), true, WRITE, WRITE)           \
    X(GET, "/v1/acl", "root_acl_get", acl_get, QUERIES_STATE, false, READ, READ)                   \
    X(PUT, "/v1/acl", "root_acl_put", acl_put, QUERY_BIT(VERSION), true, WRITE, WRITE)             \
    X(GET, "/v1/quotas", "quotas_get", quotas_get, QUERIES_LIST, false, USER, READ)                \
    X(GET, "/v1/quotas/{path}", "quota_get", quota_get, QUERIES_STATE, false, READ, READ)          \
    X(PUT, "/v1/quotas/{path}", "quota_put", quota_put, QUERIES_NONE, true, OPERATOR, WRITE)       \
    X(DELETE, "/v1/quotas/{path}", "quota_delete", quota_delete, QUERIES_NONE, false, OPERATOR,    \
      DELETE)                                                                                      \
    X(GET, "/v1/sessions", "sessions_get", sessions_get, QUERIES_LIST, false, USER, SESSION)       \
    X(POST, "/v1/sessions", "sessions_post", sessions_post, QUERIES_NONE, true, WRITER, SESSION)   \
    X(GET, "/v1/sessions/{id}", "session_get", session_get, QUERY_BIT(LIMIT) | QUERY_BIT(CURSOR),  \
      false, USER, SESSION)                                                                        \
    X(PUT, "/v1/sessions/{id}", "session_put", session_put, QUERIES_NONE, false, USER, SESSION)    \
    X(DELETE, "/v1/sessions/{id}", "session_delete", session_delete, QUERIES_NONE, false, USER,    \
      SESSION)                                                                                     \
    X(GET, "/v1/sessions/{id}/stream", "session_stream_get", session_stream_get,                   \
      QUERY_BIT(GRACE) | QUERY_BIT(PASSIVE), false, USER, WATCH)                                   \
    X(GET, "/v1/snapshot", "snapshot_get", snapshot_get, QUERY_BIT(CONSISTENCY), false, OPERATOR,  \
      WATCH)                                                                                       \
    X(GET, "/v1/cluster", "cluster_get", cluster_get, QUERIES_NONE, false, USER, SERVICE)          \
    X(PUT, "/v1/cluster/leader", "leader_put", leader_put, QUERIES_NONE, true, OPERATOR, SERVICE)  \
    X(GET, "/v1/cluster/format", "format_get", format_get, QUERIES_STATE, false, USER, SERVICE)    \
    X(PUT, "/v1/cluster/format", "format_put", format_put, QUERY_BIT(DRY), true, OPERATOR,         \
      SERVICE)                                                                                     \
    X(GET, "/v1/cluster/members", "members_get", members_get, QUERIES_STATE, false, OPERATOR,      \
      SERVICE)                                                                                     \
    X(POST, "/v1/cluster/members", "members_post", members_post, QUERIES_NONE, true, OPERATOR,     \
      SERVICE)                                                                                     \
    X(GET, "/v1/cluster/members/{name}", "member_get", member_get, QUERIES_STATE, false, OPERATOR, \
      SERVICE)                                                                                     \
    X(PUT, "/v1/cluster/members/{name}", "member_put", member_put, QUERIES_NONE, true, OPERATOR,   \
      SERVICE)                                                                                     \
    X(DELETE, "/v1/cluster/members/{name}", "member_delete", member_delete, QUERIES_NONE, false,   \
      OPERATOR, SERVICE)                                                                           \
    X(GET, "/v1/whoami", "whoami_get", whoami_get,                                                 \
      QUERIES_STATE | QUERY_BIT(PATH) | QUERY_BIT(USER), false, ANYBODY, SERVICE)                  \
    X(POST, "/v1/login", "login_post", login_post, QUERIES_NONE, false, ANYBODY, SERVICE)          \
    X(DELETE, "/v1/login", "login_delete", login_delete, QUERIES_NONE, false, ANYBODY, SERVICE)    \
    X(GET, "/v1/users", "users_get", users_get, QUERIES_LIST, false, ADMIN, SERVICE)               \
    X(GET, "/v1/users/{name}", "user_get", user_get, QUERIES_STATE, false, USER, SERVICE)          \
    X(PUT, "/v1/users/{name}", "user_put", user_put, QUERY_BIT(WIDEN), true, ADMIN, SERVICE)       \
    X(DELETE, "/v1/users/{name}", "user_delete", user_delete, QUERY_BIT(WIDEN), false, ADMIN,      \
      SERVICE)                                                                                     \
    X(GET, "/v1/tokens", "tokens_get", tokens_get, QUERIES_STATE | QUERY_BIT(USER), false, USER,   \
      SERVICE)                                                                                     \
    X(POST, "/v1/tokens", "tokens_post", tokens_post, QUERIES_NONE, true, USER, SERVICE)           \
    X(DELETE, "/v1/tokens/{id}", "token_delete", token_delete, QUERY_BIT(USER), false, USER,       \
      SERVICE)                                                                                     \
    X(GET, "/livez", "livez_get", livez_get, QUERIES_NONE, false, NOTHING, SERVICE)                \
    X(GET, "/readyz", "readyz_get", readyz_get, QUERY_BIT(VERBOSE), false, NOTHING, SERVICE)       \
    X(GET, "/metrics", "metrics_get", metrics_get, QUERIES_NONE, false, USER, SERVICE)             \
    X(GET, "/commands/{command}", "command_get", command_get, QUERIES_NONE, false, NOTHING,        \
      SERVICE)                                                                                     \
    X(GET, "/openapi.yaml", "openapi_get", openapi_get, QUERIES_NONE, false, NOTHING, SERVICE)     \
    X(GET, "/openapi.json", "openapi_json_get", openapi_json_get, QUERIES_NONE, false, NOTHING,    \
      SERVICE)                                                                                     \
    X(GET, "/reference", "reference_get", reference_get, QUERIES_NONE, false, NOTHING, SERVICE)    \
    X(GET, "/curlew.js", "client_script_get", client_script_get, QUERIES_NONE, false, NOTHING,     \
      SERVICE)                                                                                     \
    X(GET, "/console/", "console_page_get", console_page_get, QUERIES_NONE, false, NOTHING,        \
      SERVICE)                                                                                     \
    X(GET, "/console/{file}", "console_file_get", console_file_get, QUERIES_NONE, false, NOTHING,  \
      SERVICE)                                                                                     \
    X(GET, "/console", "console_get", console_get, QUERIES_NONE, false, NOTHING, SERVICE)          \
    X(GET, "/problems/{slug}", "problem_get", problem_get, QUERIES_NONE, false, NOTHING, SERVICE)  \
    X(GET, "/", "root_get", root_get, QUERIES_NONE, false, NOTHING, SERVICE)
