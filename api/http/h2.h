// SPDX-License-Identifier: Apache-2.0
// HTTP/2 for one worker, with nghttp2. Its requests reach the same handlers as those of HTTP/1.1,
// and take the same steps (exchange.h). Thread: the worker's, for all functions but h2_new.
#pragma once

#include "api/http/worker.h"
#include "api/request.h"
#include "edge/clients/transport.h"

struct h2;

// Both arguments are borrowed.
struct h2 *h2_new(struct service *service, struct worker *worker);
// Takes over a counted connection that begins with the preface.
void h2_adopt(struct h2 *h2, struct transport transport);
// Writes to the clients and enforces the deadlines. For the worker's `finish`, and with the same
// result.
int h2_finish(struct h2 *h2);
// Cuts the remaining requests, and closes the connections once their clients have the output. No
// request may be parked.
void h2_stop(struct h2 *h2);
// Returns whether no connection is left.
bool h2_is_done(const struct h2 *h2);
// Requires h2_stop.
void h2_free(struct h2 *h2);
