// SPDX-License-Identifier: Apache-2.0
// Reads: the body of a reply from one view of the tree.
#pragma once

#include "storage/state/state.h"
#include "zookeeper/call.h"
#include "zookeeper/identity.h"

enum {
    ZK_LISTING_MAX = 16 << 20,      // bytes of a list of children
    ZK_LONG_LISTING_MAX = 32 << 20, // the same since format 19, which has long names
};

enum { ZK_COUNTED_MAX = 100000 }; // znodes below one that are counted

// How far the body of a reply has got. A new one is zeroed, but for `start`, `until_ns` and `empty_directory`.
struct zk_reading {
    size_t start;       // of the body in its buffer
    bool more;          // it is not complete
    size_t operations;  // of a MULTI_READ that are complete
    size_t operation;   // where the next one begins
    size_t list;        // where a list of children begins that is not complete; 0: there is none
    int32_t count;      // of the children in it
    size_t last_length; // of the last name in it, with which the body ends
    uint64_t until_ns;  // when this piece ends; the caller sets it before each call
    const struct buffer *empty_directory; // of the connection: quotas.h
};

// Answers EXISTS, GET_DATA, GET_ACL, GET_CHILDREN, GET_CHILDREN2, GET_ALL_CHILDREN_NUMBER
// (UNIMPLEMENTED where there are more than ZK_COUNTED_MAX), MULTI_READ, and SET_ACL, which changes
// nothing. Returns the error of the header; then what was written of a body is worth nothing.
// SYSTEM_ERROR: the state cannot be read, or the list is longer than anybody takes.
//
// Lists of children and MULTI_READ can take long. At reading->until_ns it returns OK with
// reading->more, and wants to be called again with the same view and the same call.
enum zk_error zk_read(struct view *view, const struct zk_identity *identity,
                      const struct zk_call *call, struct buffer *body, struct zk_reading *reading);
// GET_EPHEMERALS: those of a session whose paths begin with that of the call.
enum zk_error zk_read_ephemerals(struct view *view, uint64_t session, const struct zk_call *call,
                                 struct buffer *body);
