// SPDX-License-Identifier: Apache-2.0
// How a read gets at the state: linearizable or local, not before a position.
#pragma once

#include "api/request.h"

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
