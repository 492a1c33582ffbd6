// SPDX-License-Identifier: Apache-2.0
// Fills a new state with the znodes and sessions of another system, with their own numbers and
// times. The rows are ordinary ones. The caller has the rules; nothing here checks a path.
//
// The times of znodes count as log time, so a time to live continues from mtime.
// Errors of all functions: IO, DISK_FULL, CORRUPT. After those the state must be reset or closed.
#pragma once

#include "storage/state/state.h"

struct adoption; // a write transaction

struct adopted_fields {
    uint64_t czxid;
    uint64_t mzxid;
    uint64_t pzxid;
    uint64_t ctime;
    uint64_t mtime;
    int32_t version;
    int32_t creates; // not negative
    int32_t aversion;
    // These do not change after the znode is created:
    uint8_t kind;    // enum znode_kind
    uint64_t owner;  // EPHEMERAL
    uint64_t ttl_ms; // CONTAINER, TTL
};

struct adopted_value {
    const uint8_t *data;
    size_t length; // at most DATA_MAX
    bool null;
};

// Ownership: adoption_end.
enum error adoption_begin(struct state *state, struct adoption **adoption);
// Commits if `error` is ERROR_OK. Otherwise aborts, and returns `error`.
enum error adoption_end(struct adoption *adoption, enum error error);

// Reads a znode. `value`, if not NULL, receives a copy of the value. Errors: NO_NODE.
enum error adoption_get(struct adoption *adoption, const char *path, size_t length,
                        struct adopted_fields *fields, struct buffer *value);
// Creates or changes a znode. In the parent, only the number of children changes. If `value` or
// `acl` is NULL, that part stays as it is, or is empty in a new znode. Errors: NO_NODE (the parent
// is missing), NO_CHILDREN_FOR_EPHEMERALS.
enum error adoption_put(struct adoption *adoption, const char *path, size_t length,
                        const struct adopted_fields *fields, const struct adopted_value *value,
                        const struct acl *acl);
// Removes a znode other than the root, and raises its parent's pzxid to `zxid`. Errors: NO_NODE;
// NOT_EMPTY unless `recursive`.
enum error adoption_remove(struct adoption *adoption, const char *path, size_t length,
                           bool recursive, uint64_t zxid);

// Adds a session, unless it already exists. Errors: BAD_ARGUMENTS, SESSIONS_FULL.
enum error adoption_open_session(struct adoption *adoption, uint64_t id, uint64_t time_ms,
                                 const struct session_op *session);
// Removes a session, if it exists. Requires that it owns nothing.
enum error adoption_close_session(struct adoption *adoption, uint64_t id);
// Sets *path to the path of one ephemeral of `owner`. The owner's session need not exist. Errors:
// MISSING.
enum error adoption_first_owned(struct adoption *adoption, uint64_t owner, struct buffer *path);

struct adopted_start {
    uint64_t zxid; // higher than every zxid in the state
    uint64_t wall_ms;
    uint32_t format;
    const char *writer;     // a valid user name; NULL: `anonymous`
    struct access_op admin; // a further user, without its grants; `user` NULL: none
    struct paxos_members members;
    uint64_t orphans; // result: ephemerals that were deleted because they had no session
};
// Turns the state into the first state of a cluster; call it after all other changes. Replaces
// /zookeeper with that of a new cluster, deletes the ephemerals that have no session, and adds the
// user `writer` with `write` on the root, and `admin` with that level. Errors:
// PRECONDITION_FAILED if both have the same name.
enum error adoption_complete(struct adoption *adoption, struct adopted_start *start);

// Flushes the state and leaves it as the file `name` in its directory. Only state_close may follow.
enum error state_save(struct state *state, const char *name);
// Replaces a new state with the one saved as `name`, and removes that name. Errors: MISSING, even
// for a truncated file; the state is then still new.
enum error state_resume(struct state *state, const char *name);
