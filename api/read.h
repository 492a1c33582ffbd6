// SPDX-License-Identifier: Apache-2.0
// Gives a read its view of the state: linearizable or local, and not older than a given zxid.
//
// A handler runs once. It refuses bad input, and then passes its next step to one of the functions
// below; only cleanup may follow that call. The step runs at most once: immediately, or on the same
// thread after the request was parked. If it does not run, the reply is a problem. A step sets the
// reply, submits a command, or waits again. The local variables of earlier steps are gone by then,
// so store what it needs in the request (request_keep).
#pragma once

#include "api/request.h"

// ---- Steps that get a view ----------------------------------------------------------------------

// Waits as ?consistency and ?min_zxid require, then calls `answer` with a view, and closes the view
// when `answer` returns. The reply gets the view's zxid. Before the call, it checks in that view
// that the user has the rights that the route needs, and that the request's session is alive. The
// session is not checked if the read is local or request->revises is set.
void read_then(struct request *request, read_answer answer);
// Like read_then, for a handler with its own access rule. `may` sets the reply if it refuses. It is
// called before the wait, and again if the user's rights have changed in the view.
void read_if(struct request *request, bool (*may)(struct request *request), read_answer answer);
// Like read_then, but never waits. For a request that has already had a view or passed a barrier.
void read_again(struct request *request, read_answer answer);
// Like read_then, but first makes the leader renew `session` (0 for none), and then always waits at
// a barrier. `answer` finds the session in request->read.renew. If that is not 0, the view may be
// old in everything but that session, its lock entry, and the request's own session and user.
void read_after_renewal(struct request *request, uint64_t session, read_answer answer);
// Like read_then, but the view may be old in everything but the lock entry with this token, and the
// request's session and user.
void read_lock_entry(struct request *request, uint64_t token, read_answer answer);
// Like read_again, for a thread that has taken over the parked request. `answer` must not park it,
// and does not replace request->answer.
void read_elsewhere(struct request *request, read_answer answer);
// Like read_elsewhere, in the view of another request. That view must have been opened after this
// request was taken over, and after `staleness_ms` was measured.
void read_beside(struct request *request, struct view *view, uint64_t staleness_ms,
                 read_answer answer);
// Takes over the view, for an `answer` that needs it after returning. The caller must close it with
// live_release.
struct live_view read_take_view(struct request *request);

// ---- Steps without a view -----------------------------------------------------------------------

// Calls `next` if the request has no session, or its session is alive. Otherwise the reply is a
// problem.
void read_check_session(struct request *request, request_step next);
// Waits until the node `wait.leader` leads or the format in `wait.wish` is active, at most until
// the request's deadline. Then checks the session and calls `next`, even after a timeout: `next`
// must check the node's status.
void read_await(struct request *request, struct read_wait wait, request_step next);
// Like read_await, but waits for `ms` milliseconds.
void read_sleep(struct request *request, uint64_t ms, request_step next);
// Call this before refusing a request for lack of rights. Returns true if other nodes may know of
// newer rights: the request is then parked, and `next` runs after a barrier and a new access check.
// Returns true at most once per request.
bool read_ask_rights(struct request *request, request_step next);

// ---- Other kinds of wait ------------------------------------------------------------------------

// Returns whether read_then would wait at a barrier.
bool read_needs_barrier(const struct request *request);
// Parks the request for `wait`. `finish` is called however the wait ends, with the result in
// request->outcome. If the request cannot be parked, the reply is a problem instead.
void read_park(struct request *request, struct read_wait wait, request_step finish);
