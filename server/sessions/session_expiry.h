// SPDX-License-Identifier: Apache-2.0
// Session expiry. Every node keeps a session clock, and reports to the leader which sessions it has
// heard from. Only the leader proposes to end sessions that were silent for too long.
//
// The clock runs only on a leader that a quorum has followed recently, because a leader that is cut
// off does not hear from the clients of other nodes. A new leader gives every session its full
// timeout. Under the same ballot, a short stall only pauses the clock.
//
// The command that ends a silent session names the leader's ballot, and has no effect in an entry
// of another ballot. Otherwise a leader that was cut off could forward it later, and end a live
// session.
#pragma once

#include "edge/submission.h"
#include "paxos/paxos.h"
#include "server/replication/replica.h"
#include "server/sessions/heard_time.h"
#include "storage/state/session.h"
#include "storage/view/live.h"

struct session_expiry;

struct session_expiry_settings {
    uint64_t contact_ns;            // the clock stops after this long without a quorum
    const struct heard_time *heard; // borrowed
};

struct session_expiry_ports {
    void *context;
    // Thread: the core loop's, except for `wake`, which any thread may call.
    void (*get_status)(void *context, struct paxos_status *status);
    void (*send)(void *context, uint16_t to, const void *data, size_t length);
    void (*submit)(void *context, struct submission *submission);
    void (*barrier)(void *context, struct read_wait *read);
    // Makes the loop call session_expiry_run soon.
    void (*wake)(void *context);
    // Reports that a proposal has ended a silent session, and has deleted its ephemerals at
    // `zxid`. Thread: apply. May be NULL.
    void (*expired)(void *context, const struct session_info *session, uint32_t ephemerals,
                    uint64_t zxid);
};

enum { SESSION_ENDS_MAX = 256 }; // most proposals in flight, so that other commands are not delayed

struct session_expiry *session_expiry_new(const struct session_expiry_settings *settings,
                                          const struct session_expiry_ports *ports);
// Requires that no submission or read barrier is in flight. Renewals that still wait for the leader
// get DRAINING. NULL is allowed.
void session_expiry_free(struct session_expiry *expiry);

// ---- State changes. Thread: apply, or any before the loop runs ----------------------------------

// Replaces all known sessions with those in the database. Errors: those of views.
enum error session_expiry_load(struct session_expiry *expiry, struct live *live);
// Reloads the sessions that were opened, bound or closed (state_changed_sessions). The database
// must already show the changes. Errors: those of views.
enum error session_expiry_changed(struct session_expiry *expiry, struct live *live,
                                  const struct state *changed);

// ---- Calls for clients. Thread: any -------------------------------------------------------------

// Restarts the timeout of a session, if `proof` (SESSION_PROOF_BYTES) matches it. Best effort.
// Returns whether the session is known here and the proof is right.
bool session_expiry_touch(struct session_expiry *expiry, uint64_t id, const uint8_t *proof);
// Returns the time of the oldest touch that no leader has confirmed; UINT64_MAX: there is none.
uint64_t session_expiry_unconfirmed_ns(const struct session_expiry *expiry);
// Renews the session wait->renew. Completes the wait with OK once the leader has recorded the
// renewal, and a later read barrier has passed under the same leader. If the session still exists
// then, it has its full timeout, counted from this call. Errors, through the wait: NO_LEADER,
// BEHIND, DRAINING.
void session_expiry_renew(struct session_expiry *expiry, struct read_wait *wait);
// Starts the shutdown: stops proposing, and answers renewals with DRAINING.
void session_expiry_drain(struct session_expiry *expiry);
// The node has left the cluster. Each tick answers all renewals with NO_LEADER, so that their
// clients still have time to renew at another node.
void session_expiry_retire(struct session_expiry *expiry);

// ---- Calls from the core loop -------------------------------------------------------------------

// Processes renewals and changes of role. Call it after `wake`, a tick, a frame, or a change of the
// leader or its state.
void session_expiry_run(struct session_expiry *expiry, uint64_t now_ns);
// Sends touches to the leader, resends unanswered renewals, and fails those past their deadline.
// Call it a few times a second.
void session_expiry_tick(struct session_expiry *expiry, uint64_t now_ns);
// Advances the clock by the growth of `passed_ns` (server/sessions/heard_time.h) since the last
// call. Call it a few times a second, after processing the frames that had arrived by then.
void session_expiry_advance(struct session_expiry *expiry, uint64_t passed_ns, uint64_t now_ns);
// Processes a frame of server/sessions/touch_frame.h. Malformed frames are dropped.
void session_expiry_receive(struct session_expiry *expiry, uint16_t from, const void *data,
                            size_t length);
