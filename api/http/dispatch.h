// SPDX-License-Identifier: Apache-2.0
// Checks a request and routes it to its handler. The HTTP server calls dispatch_head,
// dispatch_touch_session and dispatch_run in this order, each at most once per request. Unit tests
// can do the same without HTTP.
#pragma once

#include "api/request.h"

// Checks the method, target and headers. Returns false if the connection cannot be used after this
// request (ambiguous framing, for example): the reply is then set, and the body must not be read.
// Otherwise the caller reads the body, and discards it if a reply is already set.
bool dispatch_head(struct request *request, const char *method, const char *http_version);
// Call it before you accept bytes of the body. The head does not show whether a body in chunks has
// any, and proxies send an empty one that way. Errors: BAD_REQUEST if the route takes no body.
enum error dispatch_allow_body(const struct request *request, struct problem *problem);
// Keeps the request's session alive, if it has one. Call it as soon as the body is complete,
// because dispatch_run may be delayed.
void dispatch_touch_session(struct request *request);
// Returns whether the request renews a session, or an entry of a lock or group.
bool dispatch_is_renewal(const struct request *request);
// Returns whether a late reply could do harm: true for sessions, renewals of lock and group
// entries, and routes outside /v1/, such as probes.
bool dispatch_is_urgent(const struct request *request);
// Calls the handler, unless a reply is already set. Afterwards the request either has a reply or is
// parked.
void dispatch_run(struct request *request);
