// SPDX-License-Identifier: Apache-2.0
// Users and tokens in the replicated state.
//
// A user is a name with grants. A token authenticates a user; the log and the state hold only its
// SHA-256. A token can have grants of its own, and then allows only what both lists allow. It is
// valid while it is in the state: the leader proposes to delete it when it expires. The id of a
// user or token is the zxid that created it, so a name that is deleted and created again is a
// different user.
//
// The *generation*, state_position.access_zxid, is the zxid of the last change to any user or
// token. Callers may cache what they read here until it changes.
#pragma once

#include "storage/command/principal.h"
#include "storage/state/state.h"

enum {
    USERS_MAX = 10000,      // more: ACCESS_FULL
    USER_TOKENS_MAX = 1000, // per user; more: ACCESS_FULL
};

// The pointers are valid until the view is closed.
struct user {
    uint64_t id;
    uint64_t mzxid; // the last change, for entity tags; changes of tokens do not count
    uint64_t ctime; // ms since 1970
    uint64_t mtime;
    uint32_t token_count;
    uint32_t requests_per_s; // rate limit on each node; 0: no limit
    char name[USER_NAME_MAX + 1];
    const char *subject;   // of the user's TLS certificate, RFC 4514; not NUL-terminated
    size_t subject_length; // 0: none
    struct grants grants;
};

struct token {
    uint64_t id;
    uint64_t user;
    uint64_t maker;      // the creator of a dependent token; deleting it deletes both. 0: none
    uint64_t ctime;      // ms since 1970
    uint64_t expires_ms; // expiry by the log's wall clock, for display; 0: never
    uint64_t due_us;     // expiry in log time, which is the one enforced; 0: never
    bool dependent;      // created without `admin` on /, so it cannot create tokens
    bool narrowed;       // has grants of its own
    struct grants grants;
    const uint8_t *hash; // SHA-256 of its text, TOKEN_HASH_BYTES
    const char *label;   // not NUL-terminated
    size_t label_length;
};
