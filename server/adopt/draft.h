// SPDX-License-Identifier: Apache-2.0
// ZooKeeper's tree while its files are read. It lies in the state of the new cluster, so its size is
// not bounded by memory.
//
// ZooKeeper allows some things that Curlew cannot keep. The log may remove them again, and the
// digest covers them, so the draft must hold them until the end. Such a znode has a *note*: a znode
// below DRAFT_NOTES that says what is odd. If its name cannot be kept, the note is its only row.
#pragma once

#include "base/jute.h"
#include "storage/state/adopt.h"

// Legal paths have no control characters, so these meet none of them.
#define DRAFT_NOTES "/\1"
#define DRAFT_LISTS "/\2" // the access lists of the snapshot, by their numbers

enum oddity {
    ODD_NAME = 1,
    ODD_VALUE = 2,
    ODD_LIST = 4,
    ODD_COUNTER = 8, // of sequential names: it has wrapped below 0
};

// ZooKeeper's digest takes paths in the default charset of its JVM: UTF-8, ISO-8859-1 or ASCII.
enum { CHARSETS = 3 };
struct checksums {
    uint32_t in[CHARSETS];
};
// The CRC-32 of a path and a value, with which the digest of a znode begins.
struct checksums draft_checksums(struct jute_bytes path, struct jute_bytes value);

struct draft_list {
    struct acl acl;
    const char *fault; // why it cannot be kept; NULL: it can
};

// The value of a note is this and the znode's path, cut off after ZNODE_PATH_MAX bytes.
struct note {
    uint32_t oddities;
    struct checksums checksums; // ODD_NAME, ODD_VALUE
    uint32_t value_length;
    char list_fault[100];
};

// A zeroed one is ready, once `adoption` and `container_ms` are set.
struct draft {
    struct adoption *adoption;
    uint64_t container_ms; // how long an empty container stays
    bool has_notes;        // may have
    struct buffer note;    // scratch
    struct buffer list;    // scratch
};
void draft_deinit(struct draft *draft);

// These three are as in storage/state/adopt.h, but take every absolute path, every value and list,
// and a negative `creates`.
enum error draft_get(struct draft *draft, struct jute_bytes path, struct adopted_fields *fields);
enum error draft_put(struct draft *draft, struct jute_bytes path,
                     const struct adopted_fields *fields, const struct jute_bytes *value,
                     const struct draft_list *list);
enum error draft_remove(struct draft *draft, struct jute_bytes path, uint64_t zxid);

// Reads an access list. The result is valid until the next call.
struct draft_list draft_read_list(struct draft *draft, struct reader *reader);
// Sets the kind, the owner and the time to live from ZooKeeper's ephemeralOwner.
void draft_set_owner(const struct draft *draft, struct adopted_fields *fields, uint64_t owner);
// The other direction.
uint64_t draft_owner(const struct znode *node);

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
