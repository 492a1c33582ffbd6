// SPDX-License-Identifier: Apache-2.0
// A znode as readers get it.
#pragma once

#include "storage/command/command.h"

// One znode from a listing or a get. The pointers are valid until the view is closed, but `data`
// and `name` only until the next call with the same view. In a visitor, `name` is valid only during
// that call.
struct znode {
    const char *name; // last component (children) or the full path (tree), not NUL-terminated
    size_t name_length;
    struct stat_fields stat;
    uint8_t kind;          // enum znode_kind
    uint64_t ttl_ms;       // of a TTL znode, else 0
    int32_t next_sequence; // number of the next sequential child
    bool null_data;        // the data is null, which differs from empty
    bool lock_entry;       // a lock entry or group member; its czxid is a token (lock_entries.h)
    bool denied;         // the reader may not read it: only `name`, `kind` and `lock_entry` are set
    bool list_was_set;   // it is set even if the znode is `denied`
    struct acl acl;      // its access list
    bool administered;   // the reader may set `acl`, and so may see the digests in it
    const uint8_t *data; // stat.data_length bytes; NULL unless asked for
};

// Returns whether SET_ACL has changed a znode with this aversion. /zookeeper/config begins with -1.
static inline bool list_was_set(int32_t aversion)
{
    return aversion != 0 && aversion != -1;
}
