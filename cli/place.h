// SPDX-License-Identifier: Apache-2.0
// An entry in the queue of a lock, or in a group. One thread keeps its connection open, to any
// node. For a lock, a second thread repeatedly confirms that the entry exists; each confirmation is
// a proof. Both threads wake the caller of place_take with PLACE_SIGNAL, which must be blocked in
// all threads.
#pragma once

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "cli/call.h"
#include "cli/outage.h"

#define PLACE_SIGNAL SIGRTMIN
#define PLACE_ALONE  INT64_MIN

// The default and the limits of place_spec.timeout_ms.
enum { PLACE_TIMEOUT_MS = 10000, PLACE_TIMEOUT_LEAST_MS = 500, PLACE_TIMEOUT_MOST_MS = 86400000 };

struct place_spec {
    const char *path;
    const char *value;  // one line that other clients see
    int64_t timeout_ms; // how long the entry survives without contact
    int64_t wait_ms;    // how long to wait for the lock; -1: no limit
    int64_t slots;      // size of a semaphore; PLACE_ALONE: an ordinary lock
    bool shared;
    // The lock stays taken this long, even after place_leave; 0: off. Must be at least twice the
    // timeout. Such a "kept" lock never waits, and is requested only in the first half of this time
    // after the start of the call.
    int64_t keep_ms;
    bool member; // a group member, which rejoins if its entry is lost, even after PLACE_FAILED
    bool always_retry;     // wait out an outage at the start, even at a terminal or beyond --wait
    struct outage *outage; // an agent's; NULL: failures are retried only once the entry exists
};

enum place_state {
    PLACE_WAITS,
    PLACE_HELD,
    PLACE_TAKEN,  // other clients hold the lock, and this one does not wait, or no longer
    PLACE_LOST,   // the entry was held and has ended
    PLACE_FAILED, // the reason was reported on standard error
};

struct place;

// Starts to take the lock or join the group. `call` and `spec` are borrowed until place_leave.
// Until then, the caller must send its own requests with place_client, because a thread uses the
// call's client.
struct place *place_take(struct call *call, const struct place_spec *spec);
enum place_state place_state(const struct place *place);
struct client *place_client(struct place *place);
// Returns the exit status for the state PLACE_FAILED.
enum status place_failure(const struct place *place);
// With keep_ms, returns whether a request has taken the lock, or may have.
bool place_may_be_kept(const struct place *place);
// Returns the fencing token, which is larger for each new holder. This function and the next two
// require that the entry has reached PLACE_HELD.
uint64_t place_token(const struct place *place);
// Returns the age of the last proof. The entry cannot expire before this age reaches the timeout.
// Also works in a forked process.
uint64_t place_proof_age_ns(const struct place *place);
// Returns the socket that the entry is tied to, or -1 if there is none.
int place_socket(const struct place *place);
// Ends the threads and frees `place`. `reached` says that the cluster is reachable, so the lock can
// be released immediately; otherwise it expires after its timeout. With keep_ms, this can block for
// up to the timeout.
void place_leave(struct place *place, bool reached);
