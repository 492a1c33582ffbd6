// SPDX-License-Identifier: Apache-2.0
// The table of all errors. Functions return `enum error`, where 0 is success. Only this table
// defines what a client sees of an error: code, slug, HTTP status, outcome, and whether a retry may
// help.
//
// ZooKeeper's numeric codes and names come from KeeperException.Code. If ZooKeeper has no such
// error, `zk` is 0 and the code is the slug in capitals.
#pragma once

#include <stdbool.h>

// What is known about the effect of a request that ended with an error.
enum outcome {
    OUTCOME_NOT_APPLIED, // it had no effect and will have none
    OUTCOME_APPLIED,     // it took effect
    OUTCOME_UNKNOWN,     // it may have taken effect, or may still do so
};

// X(number, name, zk code, code, slug, HTTP status, outcome, retryable, title)
// The state stores errors by number, so a number never changes. A new error gets the next number,
// and may be the outcome of a command only in a new format of the state.
#define ERROR_TABLE(X)                                                                             \
    X(0, OK, 0, "OK", "ok", 200, APPLIED, false, "Success")                                        \
    X(1, BAD_REQUEST, 0, "BAD-REQUEST", "bad-request", 400, NOT_APPLIED, false,                    \
      "The HTTP request is malformed or ambiguous")                                                \
    X(2, BAD_PATH, -8, "BADARGUMENTS", "bad-path", 400, NOT_APPLIED, false,                        \
      "The znode path is not valid")                                                               \
    X(3, BAD_QUERY, 0, "BAD-QUERY", "bad-query", 400, NOT_APPLIED, false,                          \
      "A query parameter is unknown, repeated or has a wrong value")                               \
    X(4, BAD_HEADER, 0, "BAD-HEADER", "bad-header", 400, NOT_APPLIED, false,                       \
      "A request header has a wrong value")                                                        \
    X(5, BAD_JSON, 0, "BAD-JSON", "bad-json", 400, NOT_APPLIED, false,                             \
      "The JSON body is malformed or has unknown, missing or wrong members")                       \
    X(6, BAD_ARGUMENTS, -8, "BADARGUMENTS", "bad-arguments", 400, NOT_APPLIED, false,              \
      "The operation is not possible with these arguments")                                        \
    X(7, INVALID_ACL, -114, "INVALIDACL", "invalid-acl", 400, NOT_APPLIED, false,                  \
      "The access list is not valid")                                                              \
    X(8, SESSION_REQUIRED, 0, "SESSION-REQUIRED", "session-required", 400, NOT_APPLIED, false,     \
      "The operation needs a session")                                                             \
    X(9, UNAUTHENTICATED, -115, "AUTHFAILED", "unauthenticated", 401, NOT_APPLIED, false,          \
      "The credential is missing, wrong or expired")                                               \
    X(10, NO_AUTH, -102, "NOAUTH", "no-auth", 403, NOT_APPLIED, false,                             \
      "The operation is not permitted")                                                            \
    X(11, QUOTA_EXCEEDED, -125, "QUOTAEXCEEDED", "quota-exceeded", 403, NOT_APPLIED, false,        \
      "The write would exceed the quota of the subtree")                                           \
    X(12, SESSION_DENIED, 0, "SESSION-DENIED", "session-denied", 403, NOT_APPLIED, false,          \
      "The session belongs to another user, or its secret is wrong")                               \
    X(13, CROSS_ORIGIN, 0, "CROSS-ORIGIN", "cross-origin", 403, NOT_APPLIED, false,                \
      "A web page from another origin may not make changes")                                       \
    X(14, TLS_REQUIRED, 0, "TLS-REQUIRED", "tls-required", 403, NOT_APPLIED, false,                \
      "Clients on other machines must use TLS")                                                    \
    X(15, NO_NODE, -101, "NONODE", "no-node", 404, NOT_APPLIED, false, "The znode does not exist") \
    X(16, NOT_FOUND, 0, "NOT-FOUND", "not-found", 404, NOT_APPLIED, false,                         \
      "There is no such resource")                                                                 \
    X(17, NO_MEMBER, 0, "NO-MEMBER", "no-member", 404, NOT_APPLIED, false,                         \
      "The cluster has no such member")                                                            \
    X(18, METHOD_NOT_ALLOWED, 0, "METHOD-NOT-ALLOWED", "method-not-allowed", 405, NOT_APPLIED,     \
      false, "The resource does not have this method")                                             \
    X(19, REQUEST_TIMEOUT, 0, "REQUEST-TIMEOUT", "request-timeout", 408, NOT_APPLIED, true,        \
      "The request did not arrive in time")                                                        \
    X(20, NODE_EXISTS, -110, "NODEEXISTS", "node-exists", 409, NOT_APPLIED, false,                 \
      "The znode already exists")                                                                  \
    X(21, NOT_EMPTY, -111, "NOTEMPTY", "not-empty", 409, NOT_APPLIED, false,                       \
      "The znode has children")                                                                    \
    X(22, NO_CHILDREN_FOR_EPHEMERALS, -108, "NOCHILDRENFOREPHEMERALS",                             \
      "no-children-for-ephemerals", 409, NOT_APPLIED, false,                                       \
      "An ephemeral znode cannot have children")                                                   \
    X(23, RUNTIME_INCONSISTENCY, -2, "RUNTIMEINCONSISTENCY", "runtime-inconsistency", 409,         \
      NOT_APPLIED, false, "Not executed: an earlier operation of the multi failed")                \
    X(24, LOCK_HELD, 0, "LOCK-HELD", "lock-held", 409, NOT_APPLIED, true,                          \
      "Other clients hold the lock or wait for it")                                                \
    X(25, LOCK_DIFFERS, 0, "LOCK-DIFFERS", "lock-differs", 409, NOT_APPLIED, false,                \
      "Other clients use this lock with different settings")                                       \
    X(26, CREDENTIAL_TAKEN, 0, "CREDENTIAL-TAKEN", "credential-taken", 409, NOT_APPLIED, false,    \
      "The token, certificate or login is already in use")                                         \
    X(27, ACCESS_FULL, 0, "ACCESS-FULL", "access-full", 409, NOT_APPLIED, false,                   \
      "The limit on users or tokens is reached")                                                   \
    X(28, MEMBER_EXISTS, 0, "MEMBER-EXISTS", "member-exists", 409, NOT_APPLIED, false,             \
      "A member already has this address")                                                         \
    X(29, LAST_VOTER, 0, "LAST-VOTER", "last-voter", 409, NOT_APPLIED, false,                      \
      "The cluster would have no voter left")                                                      \
    X(30, QUORUM_AT_RISK, 0, "QUORUM-AT-RISK", "quorum-at-risk", 409, NOT_APPLIED, false,          \
      "Too few voters would be left")                                                              \
    X(31, NO_PEER_ADDRESS, 0, "NO-PEER-ADDRESS", "no-peer-address", 409, NOT_APPLIED, false,       \
      "Other nodes cannot reach this one")                                                         \
    X(32, NOT_LEVEL, 0, "NOT-LEVEL", "not-level", 409, NOT_APPLIED, true,                          \
      "The member has not caught up")                                                              \
    X(33, SESSION_EXPIRED, -112, "SESSIONEXPIRED", "session-expired", 410, NOT_APPLIED, false,     \
      "The session has ended")                                                                     \
    X(34, HISTORY_GONE, 0, "HISTORY-GONE", "history-gone", 410, NOT_APPLIED, false,                \
      "The history does not go back that far")                                                     \
    X(35, LENGTH_REQUIRED, 0, "LENGTH-REQUIRED", "length-required", 411, NOT_APPLIED, false,       \
      "A PUT needs a body, which may be empty")                                                    \
    X(36, BAD_VERSION, -103, "BADVERSION", "bad-version", 412, NOT_APPLIED, false,                 \
      "The znode is at another version")                                                           \
    X(37, PRECONDITION_FAILED, 0, "PRECONDITION-FAILED", "precondition-failed", 412, NOT_APPLIED,  \
      false, "The precondition of the request does not hold")                                      \
    X(38, LOCK_LOST, 0, "LOCK-LOST", "lock-lost", 412, NOT_APPLIED, false,                         \
      "The entry has ended: another client may hold the lock")                                     \
    X(39, FUTURE_POSITION, 0, "FUTURE-POSITION", "future-position", 412, NOT_APPLIED, false,       \
      "The cluster has not reached this position")                                                 \
    X(40, BODY_TOO_LARGE, 0, "BODY-TOO-LARGE", "body-too-large", 413, NOT_APPLIED, false,          \
      "The request body is larger than the limit")                                                 \
    X(41, URI_TOO_LONG, 0, "URI-TOO-LONG", "uri-too-long", 414, NOT_APPLIED, false,                \
      "The request target is longer than the limit")                                               \
    X(42, UNSUPPORTED_ENCODING, 0, "UNSUPPORTED-ENCODING", "unsupported-encoding", 415,            \
      NOT_APPLIED, false, "The Content-Encoding is not supported")                                 \
    X(43, MISDIRECTED, 0, "MISDIRECTED", "misdirected", 421, NOT_APPLIED, false,                   \
      "The Host header does not name this server")                                                 \
    X(44, TOO_MANY_NODES, 0, "TOO-MANY-NODES", "too-many-nodes", 422, NOT_APPLIED, false,          \
      "The request involves too many znodes or too much data")                                     \
    X(45, WRONG_VALUE, 0, "WRONG-VALUE", "wrong-value", 422, NOT_APPLIED, false,                   \
      "The value of the znode has the wrong form for this request")                                \
    X(46, KEY_REUSED, 0, "KEY-REUSED", "key-reused", 422, NOT_APPLIED, false,                      \
      "The Idempotency-Key was used for another request")                                          \
    X(47, KEYS_FULL, 0, "KEYS-FULL", "keys-full", 429, NOT_APPLIED, true,                          \
      "The table of idempotency keys is full")                                                     \
    X(48, SESSIONS_FULL, 0, "SESSIONS-FULL", "sessions-full", 429, NOT_APPLIED, true,              \
      "The limit on sessions is reached")                                                          \
    X(49, TOO_MANY_REQUESTS, 0, "TOO-MANY-REQUESTS", "too-many-requests", 429, NOT_APPLIED, true,  \
      "This address has too many connections")                                                     \
    X(50, RATE_LIMITED, -127, "THROTTLEDOP", "rate-limited", 429, NOT_APPLIED, true,               \
      "The user's limit on requests per second is reached")                                        \
    X(51, HEADERS_TOO_LARGE, 0, "HEADERS-TOO-LARGE", "headers-too-large", 431, NOT_APPLIED, false, \
      "The request headers are larger than the limit")                                             \
    X(52, INTERNAL, -1, "SYSTEMERROR", "internal", 500, UNKNOWN, false,                            \
      "The server failed unexpectedly")                                                            \
    X(53, OVERLOADED, 0, "OVERLOADED", "overloaded", 503, NOT_APPLIED, true,                       \
      "The server's queue is full")                                                                \
    X(54, STARTING, 0, "STARTING", "starting", 503, NOT_APPLIED, true,                             \
      "The server is still starting")                                                              \
    X(55, DRAINING, 0, "DRAINING", "draining", 503, NOT_APPLIED, true,                             \
      "The server is shutting down")                                                               \
    X(56, NO_LEADER, 0, "NO-LEADER", "no-leader", 503, NOT_APPLIED, true,                          \
      "There is no leader at the moment")                                                          \
    X(57, BEHIND, 0, "BEHIND", "behind", 503, NOT_APPLIED, true,                                   \
      "This node did not reach the requested position in time")                                    \
    X(58, OUTCOME_UNKNOWN, 0, "OUTCOME-UNKNOWN", "outcome-unknown", 504, UNKNOWN, true,            \
      "The request may or may not have been applied")                                              \
    X(59, DISK_FULL, 0, "DISK-FULL", "disk-full", 507, NOT_APPLIED, true,                          \
      "The disk is nearly full: only reads and deletes are served")                                \
    X(60, IO, 0, "IO", "io", 500, UNKNOWN, false, "An input or output operation failed")           \
    X(61, CORRUPT, 0, "CORRUPT", "corrupt", 500, UNKNOWN, false, "Stored data is damaged")         \
    X(62, FOREIGN, 0, "FOREIGN", "foreign", 500, UNKNOWN, false,                                   \
      "Stored data belongs to another node, cluster or version")                                   \
    X(63, LOCKED, 0, "LOCKED", "locked", 500, UNKNOWN, false,                                      \
      "The data directory is in use by another process")                                           \
    X(64, MISSING, 0, "MISSING", "missing", 500, UNKNOWN, false, "A stored file does not exist")   \
    X(65, USAGE, 0, "USAGE", "usage", 500, NOT_APPLIED, false,                                     \
      "An option is unknown or out of range")                                                      \
    X(66, UPGRADE_UNFINISHED, 0, "UPGRADE-UNFINISHED", "upgrade-unfinished", 409, NOT_APPLIED,     \
      true, "The cluster has not switched to the format that this request needs")                  \
    X(67, WIDER_RIGHTS, 0, "WIDER-RIGHTS", "wider-rights", 409, NOT_APPLIED, false,                \
      "The change would give the clients of a user more rights")                                   \
    X(68, UNFINISHED_CHANGE, 0, "UNFINISHED-CHANGE", "unfinished-change", 422, NOT_APPLIED, true,  \
      "A change of several transactions is under way or has stopped")

enum error {
#define ERROR_ENUM(number, name, ...) ERROR_##name = (number),
    ERROR_TABLE(ERROR_ENUM)
#undef ERROR_ENUM
#define ERROR_ONE(...) +1
        ERROR_COUNT = 0 ERROR_TABLE(ERROR_ONE)
#undef ERROR_ONE
};

struct error_entry {
    const char *code;     // ZooKeeper's name, or the slug in capitals
    const char *slug;     // last part of the problem's type URI
    const char *title;    // one sentence without a full stop
    int zk;               // ZooKeeper's number, 0 if it has none
    int status;           // HTTP status
    enum outcome outcome; // whether the request took effect
    bool retryable;       // the same request may succeed later
};

// Returns the row of an error. Requires error < ERROR_COUNT.
const struct error_entry *error_entry(enum error error);
// Returns "not_applied", "applied" or "unknown".
const char *outcome_name(enum outcome outcome);
// Returns the error with this slug, or ERROR_COUNT if there is none.
enum error error_by_slug(const char *slug);
