// SPDX-License-Identifier: Apache-2.0
// The audit log: who changed what, or was refused, from where, and what came of it. A line has no value, token,
// credential, cookie, Idempotency-Key or body.
//
// Without a file (--audit) the ordinary log tells of changes of users and tokens, and how many requests were refused.
#pragma once

#include "base/failure.h"
#include "base/line_queue.h"
#include "base/log.h"
#include "base/metrics.h"
#include "edge/client_address.h"
#include "storage/state/access.h"

// One node's, part of the lobby. Zeroed it has no file.
struct audit {
    struct line_queue *file; // NULL: none
    atomic_uint node;        // its number; 0: it has none yet
    struct counter refused;
    struct log_pace pace; // of lines about refusals
    // Of audit_tick:
    uint64_t told;    // refusals
    uint64_t next_ns; // when that is looked at again
};

// What a protocol knows of a request that was answered. All is borrowed.
struct audit_entry {
    const char *operation; // operationId of openapi.yaml, or a name of ZooKeeper's
    const struct principal *principal;
    const struct client_address *client;
    const char *forwarded;      // where a proxy says that it comes from; NULL: nowhere
    const struct blob *command; // that was submitted; NULL: none
    const char *path;           // without a command
    size_t path_length;         // 0: none
    int status;                 // of HTTP; 0: it has none
    enum error error;
    uint64_t zxid;          // 0: not known
    uint64_t session;       // that asked; 0: none
    const char *request_id; // NULL: none
    bool refused;           // for who asks, and not for what is
};

// Errors: IO.
enum error audit_open(struct audit *audit, const char *path, struct failure *failure);
// Takes note of a change, or of a refusal. Thread: any; never waits.
void audit_note(struct audit *audit, const struct audit_entry *entry);
// Once a minute it tells the log how many were refused. Thread: always the same.
void audit_tick(struct audit *audit);
// Before the process ends.
void audit_drain(struct audit *audit);
