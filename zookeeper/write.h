// SPDX-License-Identifier: Apache-2.0
// Changes: from a client's request to a command of the log, and from its result to the reply. Pure.
#pragma once

#include "storage/state/access.h"
#include "zookeeper/call.h"

// On whose behalf, and within which limits.
struct zk_writer {
    const struct principal *asker; // borrowed
    uint64_t session;
    uint64_t tenure;
    const uint8_t *proof; // SESSION_PROOF_BYTES; borrowed
    uint32_t work_max;
    uint32_t format;       // the active one; only SET_ACL needs it
    uint64_t container_ms; // how long a container stays without children
};

// Whether requests of this kind change something, or CHECK: enum zk_op.
bool zk_write_is(int32_t type);

// What the reply needs to know of the request. Zeroed it is empty.
struct zk_written {
    int32_t type;       // enum zk_op
    struct buffer ops;  // of a multi: the type of each answer, a byte each
    uint32_t failed_op; // the one that cannot succeed whatever the tree holds; UINT32_MAX: none
    enum zk_error failed;
    bool of_quota;       // see quotas.h
    struct buffer reply; // then the body for a success
};
void zk_written_deinit(struct zk_written *written);

// Writes the command. An error means that nothing was written, and is the reply.
//
// An operation of a multi that is wrong in itself does not end it here: one before it may fail first, and that one is to
// be told. So it is written as one that fails for certain, and nothing behind it.
enum zk_error zk_write(struct zk_call *call, const struct zk_writer *writer, struct buffer *command,
                       struct zk_written *written);
// Writes a command with this one operation.
void zk_write_op(const struct zk_writer *writer, const struct op *op, struct buffer *command);
// Writes the body of the reply. Returns the error of its header; then there is no body.
enum zk_error zk_write_reply(const struct zk_written *written, struct result *result,
                             struct buffer *body);

// The number that tells a client of this error.
enum zk_error zk_error_of(enum error error);
