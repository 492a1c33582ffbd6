// SPDX-License-Identifier: Apache-2.0
// An entry in the queue of a lock, or in a group. One thread keeps its connection open, to any
// node. For a lock, a second thread repeatedly confirms that the entry exists; each confirmation is
// a proof. Both threads wake the caller of lock_entry_take with LOCK_ENTRY_SIGNAL, which must be
// blocked in all threads. While the entry waits, a third thread renews it.
#pragma once

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "cli/client/call.h"
#include "cli/client/outage.h"

#define LOCK_ENTRY_SIGNAL SIGRTMIN
#define LOCK_ENTRY_ALONE  INT64_MIN

// The default and the limits of lock_entry_spec.timeout_ms.
enum {
    LOCK_ENTRY_TIMEOUT_MS = 10000,
    LOCK_ENTRY_TIMEOUT_LEAST_MS = 500,
    LOCK_ENTRY_TIMEOUT_MOST_MS = 86400000
};

struct lock_entry_spec {
    const char *path;
    const char *value;  // one line that other clients see
    int64_t timeout_ms; // how long the entry survives without contact
    int64_t wait_ms;    // how long to wait for the lock; -1: no limit
    int64_t slots;      // size of a semaphore; LOCK_ENTRY_ALONE: an ordinary lock
    bool shared;
    // The lock stays taken this long, even after lock_entry_leave; 0: off. Must be at least twice
    // the timeout. Such a "kept" lock never waits, and is requested only in the first half of this
    // time after the start of the call.
    int64_t keep_ms;
    bool member; // a group member, which rejoins if its entry is lost, even after LOCK_ENTRY_FAILED
    bool always_retry;     // wait out an outage at the start, even at a terminal or beyond --wait
    struct outage *outage; // an agent's; NULL: failures are retried only once the entry exists
};

enum lock_entry_state {
    LOCK_ENTRY_WAITS,
    LOCK_ENTRY_HELD,
    LOCK_ENTRY_TAKEN,  // other clients hold the lock, and this one does not wait, or no longer
    LOCK_ENTRY_LOST,   // the entry had the lock, but has ended or its first proof has failed
    LOCK_ENTRY_FAILED, // the reason was reported on standard error
};

struct lock_entry;

// Starts to take the lock or join the group. `call` and `spec` are borrowed until lock_entry_leave.
// Until then, the caller must send its own requests with lock_entry_client, because a thread uses
// the call's client.
struct lock_entry *lock_entry_take(struct call *call, const struct lock_entry_spec *spec);
enum lock_entry_state lock_entry_state(const struct lock_entry *entry);
struct client *lock_entry_client(struct lock_entry *entry);
// Returns the exit status for the state LOCK_ENTRY_FAILED.
enum status lock_entry_failure(const struct lock_entry *entry);
// With keep_ms, returns whether a request has taken the lock, or may have.
bool lock_entry_may_be_kept(const struct lock_entry *entry);
// Returns whether the entry waits on a reopened stream. Its node counts `wait_ms` from the
// reopening, because a repeated request cannot differ. So the caller must end the wait in time.
bool lock_entry_waits_again(const struct lock_entry *entry);
// Returns the fencing token, which is larger for each new holder. This function and the next two
// require that the entry has reached LOCK_ENTRY_HELD.
uint64_t lock_entry_token(const struct lock_entry *entry);
// Returns the age of the last proof. The entry cannot expire before this age reaches the timeout.
// Also works in a forked process.
uint64_t lock_entry_proof_age_ns(const struct lock_entry *entry);
// Returns the socket that the entry is tied to, or -1 if there is none.
int lock_entry_socket(const struct lock_entry *entry);
// Ends the threads and frees `entry`. `reached` says that the cluster is reachable, so the lock can
// be released immediately; otherwise it expires after its timeout. A kept lock stays until keep_ms
// has passed. If it was renewed, this function waits for that, for up to about one timeout.
void lock_entry_leave(struct lock_entry *entry, bool reached);
