// SPDX-License-Identifier: Apache-2.0
// Folds all histories of a subtree into one list, in which each change occurs once and knows the
// values around it. The list has only what the client may see.
//
// The histories are read from new to old, until they end or the list reaches a limit below.
#pragma once

#include "api/request.h"
#include "base/map.h"
#include "storage/state/history.h"

enum {
    FOLD_CHANGES_MAX = 300000,
    FOLD_PATH_BYTES_MAX = 32 << 20, // of the paths of these changes
    FOLD_LEVEL_BYTES = 16,          // each level of a path counts this much more: it costs a lookup
    FOLD_VALUE_MAX = 20000,         // longer values are compared, but not returned
};

struct fold_znode {
    struct map_link link;
    struct fold_change *oldest; // while the changes are linked
    size_t path_length;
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
    bool hidden;    // by an access list
    bool for_lock;  // it has created a znode above a lock entry or a container
    bool is_lock;   // it has created the parent of a lock entry
    bool is_latest; // of its znode, so the tree has the value that it wrote
    uint32_t order; // in which it was read
    uint32_t index; // in a kept history
    uint32_t user;  // offset in the fold's bytes: u8 length, name
    uint64_t czxid;
    uint64_t history;                  // 0: that of watches
    struct fold_change *older, *newer; // the neighbours, while the znode exists and is not hidden
    // The history of watches has the value that a change wrote, a kept one the value it replaced.
    struct fold_value {
        uint64_t hash;
        uint32_t length;
        uint32_t data; // offset in the fold's bytes, for the history of watches
        bool known, null;
    } value;
};

struct fold {
    const struct request *request;
    struct view *view;
    struct fold_change *changes; // newest first
    size_t count;
    uint64_t from_time_ms; // no change at or after this time is missing; 0: none is missing at all
    uint64_t seed;         // for hashes, so that no client can choose collisions

    // The rest is private.
    struct fold_source {
        struct kept_history history; // id 0: that of watches
        struct buffer top;
        uint64_t until; // a better history has the changes after this zxid
    } sources[PASTS_MAX + 2];
    size_t source_count;
    uint64_t allowed; // the client may not see changes up to this zxid
    size_t path_bytes;
    struct map znodes;
    struct buffer storage; // of the changes
    struct buffer bytes;
};

// Reads the histories at and below the path of the request. Call fold_deinit in any case.
// Errors: CORRUPT.
enum error fold_read(struct fold *fold, const struct request *request, struct view *view);
void fold_deinit(struct fold *fold);

// Whether the client may see the change, its znode is a lasting one, and it is not known to have
// written the same value again.
bool fold_matters(const struct fold *fold, const struct fold_change *change);
// Returns the name of the user, not NUL-terminated. Its length is 0 if there is none.
const char *fold_user(const struct fold *fold, const struct fold_change *change, size_t *length);
// The values around a change, borrowed until the view is used again. They return false if there is
// no value, if it is not known, or if it is longer than FOLD_VALUE_MAX.
bool fold_before(const struct fold *fold, const struct fold_change *change, struct znode *value);
bool fold_after(const struct fold *fold, const struct fold_change *change, struct znode *value);
