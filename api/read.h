// SPDX-License-Identifier: Apache-2.0
// How a read gets at the state: linearizable or local, not before a position.
//
// A handler runs once. It refuses bad input, and then names its next step to one of the functions
// below; only cleanup may follow. That step runs at most once: immediately, or on the same thread
// after the request was parked. If it does not run, the reply is a problem. A step makes the reply,
// submits a command, or waits again. Its local variables are gone by then, so what it needs of the
// earlier steps is in the request (request_keep).
#pragma once

#include "api/request.h"

// ---- Steps that get a view ----------------------------------------------------------------------

// Waits as ?consistency and ?min_zxid demand, and calls `answer` with a view that is closed when it
// returns. The reply has the zxid of that view. The user's rights are those of the view, and cover
// what the route needs. Unless the read is local, the session of the request lives in the view.
void read_then(struct request *request, read_answer answer);
// As read_then, for a handler that has a rule of its own about rights. `may` makes the reply if it
// refuses. It is asked before the wait, and again if the user has other rights in the view.
void read_if(struct request *request, bool (*may)(struct request *request), read_answer answer);
// As read_then without any wait, for a request that has had a view or passed a barrier.
void read_again(struct request *request, read_answer answer);
// As read_then, but always after a barrier, before which the leader has heard of the session (0: of
// none). request->read.renew tells `answer` which session that was.
void read_after_renewal(struct request *request, uint64_t session, read_answer answer);
// For an `answer` that needs its view for longer. The caller closes it, with live_release.
struct live_view read_take_view(struct request *request);

// ---- Steps without a view -----------------------------------------------------------------------

// Calls `next` if the request has no session, or one that lives.
void read_check_session(struct request *request, request_step next);
// Waits until a node leads (.leader) or a format is active (.wish), at most until the deadline of
// the request. In both cases it checks the session and calls `next`, which looks at the status.
void read_await(struct request *request, struct read_wait wait, request_step next);
// As read_await, for a time.
void read_sleep(struct request *request, uint64_t ms, request_step next);
// For a step that is about to refuse for lack of rights: whether other nodes may know of newer
// ones. Then the request is parked, and `next` runs after a barrier, with the user looked up again.
// From then on the result is false.
bool read_ask_rights(struct request *request, request_step next);

// ---- For waits of another kind ------------------------------------------------------------------

// Whether read_then would wait at a barrier.
bool read_needs_barrier(const struct request *request);
// Parks the request. `finish` is called whatever came of the wait, which request->outcome tells.
void read_park(struct request *request, struct read_wait wait, request_step finish);
