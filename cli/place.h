// SPDX-License-Identifier: Apache-2.0
// An entry in the queue of a lock, or in a group. One thread keeps its connection, on any node. For a
// lock, a second thread confirms again and again that the entry exists. Both wake the thread that
// took it with PLACE_SIGNAL, which must be blocked in all threads.
#pragma once

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "cli/call.h"
#include "cli/outage.h"

#define PLACE_SIGNAL SIGRTMIN
#define PLACE_ALONE  INT64_MIN

// The default and the limits of place_wish.timeout_ms.
enum { PLACE_TIMEOUT_MS = 10000, PLACE_TIMEOUT_LEAST_MS = 500, PLACE_TIMEOUT_MOST_MS = 86400000 };

struct place_wish {
    const char *path;
    const char *value;  // a line that is shown to others
    int64_t timeout_ms; // which the place outlives
    int64_t wait_ms;    // for the lock; -1: for ever
    int64_t slots;      // of a semaphore; PLACE_ALONE: it is a lock
    bool shared;
    // The lock stays taken this long, even after place_leave; 0: it does not. At least twice the
    // timeout. Such a lock never waits, and is not taken long after the start of the call.
    int64_t keep_ms;
    bool member;   // of a group: it joins again when the entry is lost, even after PLACE_FAILED
    bool tireless; // an outage at the start is waited out even at a terminal or beyond --wait
    struct outage *outage; // of an agent; NULL: failures are tolerated only once the entry exists
};

enum place_state {
    PLACE_WAITS,
    PLACE_HELD,
    PLACE_TAKEN,  // others hold the lock, and nothing was queued or the wait is over
    PLACE_LOST,   // it was held, and is no longer
    PLACE_FAILED, // a sentence has said why
};

struct place;

// The call and the wish are borrowed until place_leave. Until then, the caller sends its own
// requests with place_client, because a thread uses the client of the call.
struct place *place_take(struct call *call, const struct place_wish *wish);
enum place_state place_state(const struct place *place);
struct client *place_client(struct place *place);
// The exit status for the failure, in the state PLACE_FAILED.
enum status place_failure(const struct place *place);
// With keep_ms: whether a request has taken the lock, or may have.
bool place_may_be_kept(const struct place *place);
// Larger for each holder. Once it is held, here and below.
uint64_t place_token(const struct place *place);
// How old the last proof is: the place exists until that is its timeout, whatever happens. Also right in a process that was forked.
uint64_t place_proof_age_ns(const struct place *place);
// The connection that the entry is tied to; -1 if there is none.
int place_socket(const struct place *place);
// Ends the threads. `reached`: the cluster answers, so the lock can be given back at once; otherwise it is free after its timeout.
// With keep_ms, this can wait for up to the timeout.
void place_leave(struct place *place, bool reached);
