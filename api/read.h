// SPDX-License-Identifier: Apache-2.0
// How a read gets at the state: linearizable or local, not before a position.
//
// A handler runs once. It refuses bad input, and then names its next step to one of the functions
// below, as the last thing that it does. That step runs at most once: immediately, or on the same
// thread after the request was parked. If it does not run, the reply is a problem. A step makes the
// reply, submits a command, or waits again. Its local variables are gone by then, so what it needs
// of the earlier steps is in the request (request_keep).
#pragma once

#include "api/request.h"

// ---- Steps that get a view -----------------------------------------------------------------------

// Waits as ?consistency and ?min_zxid demand, and calls `answer` with a view that is closed when it
// returns. The reply has the zxid of that view. The user's rights are those of the view, and cover
// what the route needs. Unless the read is local, the session of the request lives in the view.
void read_then(struct request *request, read_answer answer);
// As read_then, for a handler that has a rule of its own about rights. `may` makes the reply if it
// refuses. It is asked before the wait, and again if the user has other rights in the view.
void read_if(struct request *request, bool (*may)(struct request *request), read_answer answer);
// As read_then without any wait, for a request that has had a view before.
void read_again(struct request *request, read_answer answer);
// As read_then, but always after a barrier, before which the leader has heard of the session (0: of
// none). request->read.renew tells `answer` which session that was.
void read_after_renewal(struct request *request, uint64_t session, read_answer answer);
// For an `answer` that needs its view for longer. The caller closes it, with live_release.
struct live_view read_take_view(struct request *request);

// ---- Steps without a view ------------------------------------------------------------------------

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

// ---- For waits of another kind -------------------------------------------------------------------

// Whether read_then would wait at a barrier.
bool read_needs_barrier(const struct request *request);
// Parks the request. `finish` is called whatever came of the wait, which request->outcome tells.
void read_park(struct request *request, struct read_wait wait, request_step finish);

// ---- For handlers that run again from their beginning --------------------------------------------

// Opens a view that satisfies ?consistency and ?min_zxid and notes its zxid in the reply. If the request
// has a credential and is not local, its session lives in the view. When it
// answers false there is no view: the reply is a problem, or the request is parked and its handler runs
// again later. Close with live_release before
// anything is sent.
bool read_begin(struct request *request, struct live_view *view);
// Whether the request has no credential or one of a session that lives. When it answers false the reply is
// a problem, or the request is parked and its handler runs again later.
bool read_admit(struct request *request);
// Whether the request may keep its session alive: a credential is no use to another user.
bool read_may_hear(struct request *request);
// Parks the request until a barrier has passed, before which the leader has heard of the session (0: of
// none). Its handler runs again then, with read_waited and read.renew set.
void read_renewed(struct request *request, uint64_t session);
// Parks the request until that node leads, or its time is over. Its handler runs again then, with read_waited set.
void read_until_leads(struct request *request, uint16_t node);
// Asks the leader to switch the format, and parks the request until this node has switched or the time is over. Its handler
// runs again then, with read.wish set.
void read_until_format(struct request *request, const struct format_wish *wish);
// Parks the request for this time at most. Its handler runs again then, and read_has_paused is true.
void read_pause(struct request *request, uint64_t ms);
bool read_has_paused(const struct request *request);
// Parks the request until a barrier has passed, for what comes before its handler: dispatch_run comes again, and the
// handler knows nothing of the wait.
void read_first(struct request *request);
void read_end(struct request *request, struct live_view *view);
