// SPDX-License-Identifier: Apache-2.0
// Sessions in the replicated state, and the ephemeral znodes that they own.
//
// A session's id is the zxid that created it, or ZooKeeper's id if it was adopted. A client proves
// its right to a session with a secret; the log and the state hold only its SHA-256. Timeouts are
// measured outside the state. The leader proposes the expiry, and that command has no effect if the
// session's `generation` has changed since. However a session ends, it is removed at one zxid
// together with all its ephemerals, in the order of their creation.
#pragma once

#include "storage/state/state.h"

enum {
    SESSION_TIMEOUT_MIN_MS = 500, // a timeout outside this range is BAD_ARGUMENTS
    SESSION_TIMEOUT_MAX_MS = 24 * 3600 * 1000,
    SESSIONS_MAX = 1000000, // more: SESSIONS_FULL (a constant of the format)
};

struct session_info {
    uint64_t id;
    uint8_t proof[SESSION_PROOF_BYTES];
    uint32_t timeout_ms;
    uint32_t grace_ms; // of the binding
    struct session_binding binding;
    uint64_t generation; // incremented by each BIND and EXTEND
    uint64_t created_ms; // wall clock of the log
    uint32_t ephemeral_count;
    uint32_t work; // the sum of the ephemerals' node_work
    // principal_owner of the user that may use it; 0: any client with its credential.
    uint64_t owner;
    // The user that created its last ephemeral, or 0. Once that user is deleted, no client can take
    // the session over.
    uint64_t user;
    char name[SESSION_NAME_MAX + 1];       // chosen by the client; may be empty
    char address[SESSION_ADDRESS_MAX + 1]; // of the client that opened it; empty if unknown
};

struct principal;

// Returns whether the requester may use the session: it is root or the owner, or the session has no
// owner. Does not check the session's credential.
bool session_belongs(const struct session_info *info, const struct principal *principal);
