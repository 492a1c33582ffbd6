// SPDX-License-Identifier: Apache-2.0
// The part of gRPC and Protocol Buffers that the load generators need for etcd.
#pragma once

#include "bench/channel.h"

enum { GRPC_PREFIX = 5 }; // a flag for compression, and the length of the message

// Numbers of fields in etcd's rpc.proto.
enum { KEY = 1, PUT_VALUE = 2, PUT_LEASE = 3, WATCH_CREATE = 1 };
enum { WATCH_ID = 2, WATCH_CREATED = 3, WATCH_CANCELED = 4, WATCH_EVENTS = 11 };
enum { GRANT_TTL = 1, GRANT_ID = 2, RENEW_ID = 1, RENEWED_TTL = 3 };

struct field {
    uint64_t number;
    uint64_t value; // a number, or the length of `data`
    const char *data;
};

// `length` is below 128, so it takes one byte.
void add_field(struct bytes *message, unsigned number, const char *data, size_t length);
void add_number(struct bytes *message, unsigned number, uint64_t value);
// Adds a gRPC message of less than 256 bytes to a body, and empties `message`.
void add_message(struct bytes *body, struct bytes *message);

// Returns the length of the first gRPC message with its prefix, or 0 if it is incomplete.
size_t message_length(const char *data, size_t length);
// Returns the field at `*at`, and moves `*at` past it.
struct field take_field(const char **at, const char *end);
