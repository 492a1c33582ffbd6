// SPDX-License-Identifier: Apache-2.0
// The clients. Each sends one request at a time to some node, and records the reply.
#pragma once

#include "edge/submission.h"
#include "tests/sim/node/node.h"

enum { WORKLOAD_LARGE_MAX = 1 << 20 }; // maximum size of a value, in bytes

enum operation_status {
    OPERATION_PENDING,
    OPERATION_OK,      // answered with a result
    OPERATION_REFUSED, // certainly never applied
    OPERATION_UNKNOWN, // may have been applied, or may be later
};

// The kinds of requests.
enum operation_kind {
    ASKS_WRITE,
    ASKS_READ,
    // Requests about sessions:
    ASKS_OPEN,
    ASKS_RENEWAL, // reads the session after the leader has renewed it
    ASKS_BIND,
    ASKS_CLOSE,
    ASKS_USER, // a request by or about a user
};

enum { NO_KEY = UINT32_MAX };

// A request and its outcome. One with an Idempotency-Key may have been submitted several times.
struct operation {
    enum operation_kind asks;
    bool read;
    bool keyed;
    uint32_t key;          // number of the znode that is read or written, or NO_KEY
    uint64_t session;      // the session that it uses or has opened; 0: none
    struct requester user; // for a renewal: the user and the token that it also reads
    struct blob *command;  // NULL for reads
    uint64_t command_hash; // unique
    uint64_t invoked_ns;
    uint64_t completed_ns;
    uint64_t floor_zxid; // highest zxid in any reply before it was invoked
    enum operation_status status;
    enum error error;
    unsigned unknown_attempts;
    bool found_session;  // it arrived at a node whose state had its session
    struct blob *result; // OK
    uint64_t zxid;       // OK: zxid of the change, or of the state that was read
    bool changed;        // OK: the state was changed
    bool gone;           // OK: the session no longer exists
    // For reads: the slot of the state, and what was read.
    paxos_slot slot;
    uint64_t content; // hash of data and stat
    // For the register check: the number that a read saw or a write stores; 0: no znode.
    uint64_t value;
    bool writes;
};

struct history {
    struct operation *operations;
    size_t count;
    size_t capacity;
    uint64_t replied_zxid; // highest zxid in any reply so far
    uint64_t reads;        // number of reads answered so far
};

void workload_make(struct world *world);
void workload_free(struct world *world);
// Returns the current user and token of a random client, or REQUESTER_OPEN if that client has no
// token.
struct requester workload_any_requester(struct world *world);
// Stops new requests. Those with an Idempotency-Key are still retried until they finish.
void workload_finish(struct world *world);
// Returns whether any request is still in flight.
bool workload_busy(const struct world *world);
const struct history *workload_history(const struct world *world);
void workload_on_client(struct world *world, struct event *event);
void workload_on_flood(struct world *world, struct event *event);

// Returns a number that is unique in this run.
uint64_t workload_number(struct world *world);
// Gives the command a unique Idempotency-Key.
void workload_key(struct world *world, struct command *command, uint8_t key[8]);

// Returns a hash of the znode's data and stat, or 0 if it does not exist. Stores the number in its
// data in `*value`.
uint64_t workload_read(struct view *view, uint32_t key, uint64_t *value);
