// SPDX-License-Identifier: Apache-2.0
// What the files behind lock_entry.h share.
#pragma once

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "base/errors.h"
#include "cli/jobs/lock_entry.h"

enum {
    PAUSE_MS = 100,
    CHECK_INTERVAL_S = 1, // longest single wait; its clock stops while the machine sleeps
    PROOFS = 3,           // proofs or renewals per timeout
};
#define MS_NS 1000000ull

enum existence { ENTRY_UNKNOWN, ENTRY_EXISTS, ENTRY_ENDED };

struct lock_entry {
    struct call *call;
    const struct lock_entry_spec *spec;
    pthread_t owner; // the thread that gets LOCK_ENTRY_SIGNAL
    pthread_t line, prover, renewer;
    struct client *stream, proofs, renewals, own; // for these threads, and for `owner`
    char key[KEY_MAX]; // Idempotency-Key, which finds the same entry after a reconnect
    struct buffer target;
    struct buffer piece;    // the incomplete last line of the stream
    struct reply reply;     // the stream's reply
    uint64_t stray;         // token of a second entry that a holder created by accident; 0: none
    bool displaced;         // this holder cannot reopen its stream
    bool proving, renewing; // the thread was started
    bool entered;           // the service has accepted the entry
    bool in_doubt;          // a request without a reply may have created the entry
    uint64_t began_ns;      // before the first request
    uint64_t due_ns;        // when to leave the stream of a waiting client; 0: never
    uint64_t heard_ns; // when the last stream ended; for `lock` also an attempt without a reply
    // With keep_ms: the ttl first started before `taken_ns`, and last started after `ttl_ns`.
    uint64_t ttl_ns, taken_ns;
    bool renewed;         // the ttl may have been restarted
    atomic_uint short_ms; // limit for the first attempts of a proof or renewal; 0: none yet
    enum status failure;
    bool waiting_reported; // report_waiting has run
    bool replaced;         // a delayed request of this process has replaced the stream
    bool lost;             // the stream has reported the end of the entry
    sem_t left;            // wakes the three threads
    atomic_bool leaving;
    atomic_bool waits_again;
    atomic_bool asked; // a kept lock was requested, and not refused
    atomic_uint state; // enum lock_entry_state
    atomic_uint node;  // index of the node that has last sent a part of the stream
    _Atomic uint64_t token;
    _Atomic uint64_t streamed_ns; // when the last part of the stream arrived
    _Atomic uint64_t *proven_ns;  // when the last proof was requested; in shared memory
};

// ---- lock_entry_state.c -------------------------------------------------------------------------

void entry_change_state(struct lock_entry *entry, enum lock_entry_state state);
// Moves a held entry to LOCK_ENTRY_LOST, and a waiting one to the state `before`.
void entry_end(struct lock_entry *entry, enum lock_entry_state before);
bool entry_is_over(const struct lock_entry *entry);
void entry_name_target(const struct lock_entry *entry, struct buffer *target);
// Returns ERROR_COUNT if the reply is not a problem object of the service, such as a proxy's error
// page.
enum error entry_error_of(const struct reply *reply);
// Waits for `ns`, but at most for CHECK_INTERVAL_S, or until lock_entry_leave.
void entry_wait(struct lock_entry *entry, uint64_t ns);
// Waits for `ms`, or until the entry is over.
void entry_pause(struct lock_entry *entry, int64_t ms);

// ---- lock_entry_proofs.c ------------------------------------------------------------------------

// Returns the limit for a short attempt, if the last reply has taken `took_ms`.
unsigned entry_short_limit(int64_t least_ms, unsigned took_ms);
// Sends a request about the entry with this token.
enum existence entry_ask(struct lock_entry *entry, struct client *client, const char *method,
                         uint64_t token);
void entry_remove_stray(struct lock_entry *entry, struct client *client);
// The lock counts as held only after a first proof, so that the command starts with a full timeout.
void entry_take_hold(struct lock_entry *entry, uint64_t token);
// The thread `renewer`.
void *entry_run_renewer(void *context);

// ---- lock_entry_stream.c ------------------------------------------------------------------------

void entry_make_key(struct lock_entry *entry);
// Builds the request that creates the entry. Repeating it finds the same entry.
struct request entry_make_request(struct lock_entry *entry);
// Reports a failure that is final. Returns the pause before the next request, in milliseconds.
int64_t entry_handle_failure(struct lock_entry *entry, const struct request *request,
                             const struct reply *reply);
int64_t entry_asked_wait_ms(const struct lock_entry_spec *spec);
// Watches the entry of a holder without a stream. The proofs keep the lock, but a long poll notices
// its removal much sooner.
void entry_poll(struct lock_entry *entry);
// The thread `line`, unless the lock is a kept one.
void *entry_run_stream(void *context);
