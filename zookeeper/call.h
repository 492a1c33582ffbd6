// SPDX-License-Identifier: Apache-2.0
// Parses a client's request from its frame. Pure: it knows nothing about the tree or the
// connection.
#pragma once

#include "zookeeper/jute.h"
#include "zookeeper/wire.h"

enum { ZK_HEADER_BYTES = 8 }; // of a request: its xid and its type

// A parsed request, which points into its frame. Fields that its type does not have are zero.
struct zk_call {
    int32_t xid;  // the client's number for this request
    int32_t type; // enum zk_op, not validated
    struct jute_bytes path;
    struct jute_bytes data;
    struct reader acl; // the access list; read it with zk_acl_begin and zk_acl_next
    int32_t version;
    int32_t mode; // enum zk_create_mode, zk_add_watch_mode or zk_watcher_type; not validated
    int64_t ttl_ms;
    bool watch;
    struct reader rest; // the unparsed rest: operations of a multi, lists of watches
};

// Parses the header and the body. Errors: MARSHALLING_ERROR; UNIMPLEMENTED for an unsupported type.
enum zk_error zk_call_read(const uint8_t *frame, size_t length, struct zk_call *call);

// Reads the next operation of a MULTI or MULTI_READ from `rest`. Returns false at the end. Also
// returns false, and sets *error, if the operation is malformed or its type is not allowed there.
bool zk_call_next(struct reader *rest, int32_t multi, struct zk_call *op, enum zk_error *error);

// Whether a request that is too large could succeed in parts.
enum zk_split {
    ZK_SPLIT_UNKNOWN, // each operation so far would fit
    ZK_SPLIT_HELPS,   // it is a multi, and each operation would fit into a multi of its own
    ZK_SPLIT_USELESS, // it is no multi or malformed, or one of its operations is too large
};

// Measures the body of a request that is above `frame_max`, as it arrives. `split` begins as
// ZK_SPLIT_UNKNOWN.
struct zk_measure {
    int32_t type;     // of the request
    size_t frame_max; // bytes; at least 26, which the header and two ends of a multi take
    size_t left;      // bytes of the body that zk_call_measure has not taken
    enum zk_split split;
};
// `data` has the next `length` bytes of the connection. Returns how many it has taken; pass the
// rest again when more has arrived. It leaves less than `frame_max` bytes of the body. Once
// `left` is 0, `split` is known.
size_t zk_call_measure(struct zk_measure *measure, const uint8_t *data, size_t length);

#define ZK_QUOTAS "/zookeeper/quota" // see quotas.h
enum { ZK_QUOTAS_LENGTH = sizeof ZK_QUOTAS - 1 };
// Returns whether the path of the call is ZK_QUOTAS or below it.
bool zk_call_within_quotas(const struct zk_call *call);
// The same, but false for ZK_QUOTAS itself, which no client can change.
bool zk_call_below_quotas(const struct zk_call *call);

struct zk_acl_entry {
    int32_t permissions;
    struct jute_bytes scheme;
    struct jute_bytes id;
};
// Returns the number of entries in the access list.
size_t zk_acl_begin(struct reader *acl);
void zk_acl_next(struct reader *acl, struct zk_acl_entry *entry);

// The connect request, a client's first frame.
struct zk_hello {
    uint64_t last_zxid; // the highest zxid that the client has seen
    int32_t timeout_ms;
    uint64_t session; // 0: the client wants a new session
    struct jute_bytes password;
    bool has_read_only; // it ends with the readOnly byte; only then does the reply have one
};
bool zk_hello_read(const uint8_t *frame, size_t length, struct zk_hello *hello);
