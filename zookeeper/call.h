// SPDX-License-Identifier: Apache-2.0
// A request of a client as it stands in its frame, taken apart. Pure: nothing is known here of the tree or the connection.
#pragma once

#include "zookeeper/jute.h"
#include "zookeeper/wire.h"

// Fields that a kind of request does not have are zero. Borrows from the frame.
struct zk_call {
    int32_t xid;  // the client's number
    int32_t type; // enum zk_op, or any other
    struct jute_bytes path;
    struct jute_bytes data;
    struct reader acl; // the list; its entries are taken with zk_acl_begin and zk_acl_next
    int32_t version;
    int32_t mode; // enum zk_create_mode, zk_add_watch_mode, zk_watcher_type, or any other
    int64_t ttl_ms;
    bool watch;
    struct reader rest; // behind what stands above: operations of a multi, lists of watches
};

// Reads the header and the body. Errors: MARSHALLING_ERROR; UNIMPLEMENTED for a kind that is not served.
enum zk_error zk_call_read(const uint8_t *frame, size_t length, struct zk_call *call);

// Takes the next operation of a MULTI, or of a MULTI_READ, from `rest`. Returns false at its end, and with *error when it
// cannot be read.
bool zk_call_next(struct reader *rest, int32_t multi, struct zk_call *op, enum zk_error *error);

#define ZK_QUOTAS "/zookeeper/quota" // see quotas.h
enum { ZK_QUOTAS_LENGTH = sizeof ZK_QUOTAS - 1 };
// Whether the path of the call is ZK_QUOTAS or below it.
bool zk_call_within_quotas(const struct zk_call *call);
// The same without ZK_QUOTAS itself, which no client can change.
bool zk_call_below_quotas(const struct zk_call *call);

struct zk_acl_entry {
    int32_t permissions;
    struct jute_bytes scheme;
    struct jute_bytes id;
};
// How many entries there are.
size_t zk_acl_begin(struct reader *acl);
void zk_acl_next(struct reader *acl, struct zk_acl_entry *entry);

// What a client says first.
struct zk_hello {
    uint64_t last_zxid; // that it has seen
    int32_t timeout_ms;
    uint64_t session; // 0: it wants a new one
    struct jute_bytes password;
    bool has_read_only; // its last byte: the reply has one only for those who sent it
};
bool zk_hello_read(const uint8_t *frame, size_t length, struct zk_hello *hello);
