// SPDX-License-Identifier: Apache-2.0
// Merges all histories of a subtree into one list. Each change occurs once, with access to the
// values before and after it. The list omits what grants and access lists hide. It can contain
// changes from before the client's grants, so check each one with fold_matters.
//
// The histories are read newest first, until they end, the period begins, or the list reaches a
// limit: one of those below, or the memory of a long read.
#pragma once

#include "api/access/denied.h"
#include "api/request.h"
#include "base/map.h"
#include "storage/view/timeline.h"

enum {
    FOLD_CHANGES_MAX = 300000,
    FOLD_PATH_BYTES_MAX = 32 << 20, // total length of the paths of these changes
    FOLD_LEVEL_BYTES = 16,          // added for each level of a path, because it costs a lookup
    FOLD_DELETION_BYTES = 96,       // memory reserved for the batch that a deletion may become
    FOLD_VALUE_MAX = 20000,         // longer values are compared, but not returned
};

struct fold_znode {
    struct map_link link;
    struct fold_change *oldest; // used while linking the changes
    uint32_t path_length;
    uint32_t first;           // the `order` of the change that added it
    uint32_t run, deleted_in; // for history_batch.c
    char path[];
};

struct fold_change {
    struct fold_znode *znode;
    uint64_t zxid;
    uint64_t time_ms;
    int32_t version;
    uint8_t kind; // enum change_kind

    // The rest is private.
    uint8_t life;   // enum life
    bool for_lock;  // it created an ancestor of a lock entry or container
    bool is_lock;   // it created the parent of a lock entry
    bool is_latest; // the znode's newest change in the list; the tree may have its value
    uint32_t order; // the order in which it was read
    uint32_t index; // in a kept history
    uint32_t user;  // offset into fold.bytes: u8 length, name
    uint64_t czxid;
    uint64_t history; // its id
    // Adjacent changes of the znode, while it exists.
    struct fold_change *older, *newer;
    // The watch history stores the value that a change wrote. A kept history stores the value that
    // it replaced.
    struct fold_value {
        uint64_t hash;
        uint32_t length;
        uint32_t data; // offset into fold.bytes; only for the watch history
        bool known, null;
    } value;
};

struct fold {
    const struct request *request;
    struct view *view;
    struct fold_change *changes; // newest first
    size_t count;
    uint64_t from_time_ms; // the list is complete from this time on; 0: nothing is missing
    uint64_t unread;       // a limit has kept out the changes up to this zxid; 0: none
    uint64_t seed;         // hash seed, so that clients cannot provoke collisions
    struct denied denied;

    // The rest is private.
    struct timeline timeline;
    uint64_t allowed;  // the client may not see changes up to this zxid
    uint64_t floor;    // changes up to this zxid are older than the period
    bool lacks_before; // a change in the period needs an older one for its previous value
    size_t path_bytes;
    size_t znode_bytes;
    size_t most; // `count` at the end of the last range, even if that was dropped
    struct map znodes;
    struct buffer storage; // holds `changes`
    struct buffer bytes;
};

// Reads the histories at and below the request's path, as the `work` of a long read. Changes before
// `start_ms` may be missing, and do not count for `from_time_ms`. Call fold_deinit even if it
// fails.
// Errors: OVERLOADED, CORRUPT.
enum error fold_read(struct fold *fold, const struct request *request, struct view *view,
                     uint64_t start_ms);
void fold_deinit(struct fold *fold);

// Returns whether a change is worth showing. It is not if the client may not see it, or its znode
// is known to expire. Nor is it if it is known to have rewritten the same value, or to have created
// an empty ancestor of a lock entry or container.
bool fold_matters(const struct fold *fold, const struct fold_change *change);
// Returns the zxid, time, user, kind, path and version of a change. The pointers are the fold's.
struct history_change fold_plain(const struct fold *fold, const struct fold_change *change);
// Returns the index after the last change that has the same zxid as the one at `begin`.
size_t fold_transaction_end(const struct fold *fold, size_t begin);
// Returns NULL if the list has no change of the znode.
struct fold_znode *fold_find(const struct fold *fold, const char *path, size_t length);
// Get the value before or after a change. It stays valid until the view is used again. Both return
// false if there is no value, if it is unknown, or if it is longer than FOLD_VALUE_MAX.
bool fold_before(const struct fold *fold, const struct fold_change *change, struct znode *value);
bool fold_after(const struct fold *fold, const struct fold_change *change, struct znode *value);
