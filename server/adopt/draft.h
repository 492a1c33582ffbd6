// SPDX-License-Identifier: Apache-2.0
// ZooKeeper's tree while its files are read. It lies in the state of the new cluster, so its size is
// not bounded by memory.
//
// ZooKeeper allows some things that Curlew cannot keep. The log may remove them again, and the
// digest covers them, so the draft must hold them until the end. Such a znode has a *note*: a znode
// below DRAFT_NOTES that says what is odd. If its name cannot be kept, the note is its only row.
#pragma once

#include "server/adopt/digest.h"
#include "storage/state/path.h"

// Legal paths have no control characters, so these meet none of them.
#define DRAFT_NOTES "/\1"
#define DRAFT_LISTS "/\2" // the access lists of the snapshot, by their numbers

enum oddity {
    ODD_NAME = 1,
    ODD_VALUE = 2,
    ODD_LIST = 4,
    ODD_COUNTER = 8, // of sequential names: it has wrapped below 0
};

struct draft_list {
    struct acl acl;
    const char *fault; // why it cannot be kept; NULL: it can
};

// The value of a note is this and the znode's path.
struct note {
    uint32_t oddities;
    struct checksums checksums; // ODD_NAME, ODD_VALUE
    uint32_t value_length;
    char list_fault[100];
};

// Kept with every change, so that a prepared draft needs no pass over all znodes.
struct draft_sums {
    struct digest digest;
    uint64_t notes;
    uint64_t root_zxid;  // of the last record that set its value or list; 0: none
    uint64_t long_names; // of more than ZNODE_NAME_MAX bytes, that can be kept
};

struct draft {
    struct adoption *adoption;
    uint64_t container_ms; // how long an empty container stays
    struct draft_sums sums;
    struct buffer value; // scratch
    struct buffer list;  // scratch
};
// Begins with the tree of a new ZooKeeper. Requires an adoption of a new state.
enum error draft_begin(struct draft *draft);
void draft_deinit(struct draft *draft);

// These three are as in storage/state/adopt.h, but take every absolute path, every value and list,
// and a negative `creates`. A removal raises the parent's pzxid even if the znode is missing.
enum error draft_get(struct draft *draft, struct jute_bytes path, struct adopted_fields *fields);
enum error draft_put(struct draft *draft, struct jute_bytes path,
                     const struct adopted_fields *fields, const struct jute_bytes *value,
                     const struct draft_list *list);
enum error draft_remove(struct draft *draft, struct jute_bytes path, uint64_t zxid);

static inline struct jute_bytes draft_parent(struct jute_bytes path)
{
    path.length = path_parent_length((const char *)path.data, path.length);
    return path;
}

// Reads an access list. The result is valid until the next call.
struct draft_list draft_read_list(struct draft *draft, struct reader *reader);

enum error draft_open_session(struct draft *draft, uint64_t id, int32_t timeout_ms,
                              uint64_t time_ms);
// Also removes the ephemerals of the session.
enum error draft_close_session(struct draft *draft, uint64_t id, uint64_t zxid);

// Splits the value of a note. Returns false for the root of the notes and for other znodes.
bool draft_note(const struct znode *node, struct note *note, struct jute_bytes *path);
// Applies what a note says: removes the znode, or leaves it with what could be kept.
enum error draft_leave_out(struct draft *draft, const struct note *note, struct jute_bytes path,
                           uint64_t zxid);

// Whether an error means that ZooKeeper's files are wrong. The others are limits of this machine.
static inline bool draft_error_is_damage(enum error error)
{
    return error != ERROR_OK && error != ERROR_IO && error != ERROR_DISK_FULL &&
           error != ERROR_SESSIONS_FULL;
}
