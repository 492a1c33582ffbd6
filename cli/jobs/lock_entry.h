// SPDX-License-Identifier: Apache-2.0
// An entry in the queue of a lock, or in a group. Its threads send the requests that
// cli/jobs/holder.h decides on. They announce each new state, and the end of leaving, to the caller
// of lock_entry_take with LOCK_ENTRY_SIGNAL, which must be blocked in all threads.
#pragma once

#include <signal.h>

#include "cli/client/outage.h"
#include "cli/jobs/holder.h"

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
    uint64_t until_ns;  // when to stop waiting for the lock; UINT64_MAX: never
    int64_t slots;      // size of a semaphore; LOCK_ENTRY_ALONE: an ordinary lock
    uint64_t former;    // the token of an earlier entry that may still exist, and is then removed
    bool shared;
    // The lock stays taken this long, even after lock_entry_leave; 0: off. Must be at least twice
    // the timeout. Such a "kept" lock never waits, and is requested only in the first half of this
    // time after the start of the call.
    int64_t keep_ms;
    bool member;           // a group member, which tries again even after HOLDER_FAILED
    struct outage *outage; // an agent's; NULL: failures are retried only once the entry exists
    // A member beside the program's main work, without `outage`. It sends no signals, and never
    // stops trying. It reports a failure once, and its return after that.
    bool background;
    size_t fixed_length; // lock_entry_set_value keeps so many bytes of `value`; 0: all
};

// What the entry's threads publish. Reading it takes no lock, so nothing can delay a guard.
struct lock_entry {
    _Atomic enum holder_state state;
    _Atomic enum status failure; // for HOLDER_FAILED, whose reason was reported on standard error
    _Atomic uint64_t token;      // the fencing token, once the lock was held
    _Atomic uint64_t *proven_ns; // see lock_entry_proof_age_ns
    atomic_uint node;            // the index of a node that answers, as far as is known
    atomic_bool may_be_kept;     // with keep_ms: a request has taken the lock, or may have
    atomic_bool has_left;
};

// Returns the path as nodes write it, with a slash at its start and none at its end, or NULL if it
// is invalid. The caller frees it.
char *lock_entry_whole_path(const char *path);
// Starts to take the lock or join the group. `call` and `spec` are borrowed until lock_entry_free.
struct lock_entry *lock_entry_take(struct call *call, const struct lock_entry_spec *spec);
// Gives a member another value, in the background. It keeps its token, and joins with this value if
// its entry ends.
void lock_entry_set_value(struct lock_entry *entry, const char *value);
// Returns the age of a held lock's last *proof*, a renewal that a node has confirmed. The entry
// cannot expire before this age reaches the timeout. Also works in a forked process.
uint64_t lock_entry_proof_age_ns(const struct lock_entry *entry);
// Starts to leave. If the cluster is `reached`, the entry is removed; otherwise it expires. A kept
// lock stays until keep_ms has passed. If it was renewed, leaving waits for that.
void lock_entry_leave(struct lock_entry *entry, bool reached);
// Requires that the entry has left. Returns the result of its removal.
enum holder_removal lock_entry_free(struct lock_entry *entry);
