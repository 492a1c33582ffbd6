// SPDX-License-Identifier: Apache-2.0
// Reading a large body costs a good part of the whole write. So the body stays with its client
// until the request has its turn in the queue of bulk, for which it submits a ticket
// (edge/submission.h). Thread: the request's worker.
#pragma once

#include "api/request.h"

// Call it before you take `arriving` more bytes of the body. Returns true if the request is parked.
// Then read no more of the body, and call body_turn_resume when the request is back.
bool body_turn_await(struct request *request, size_t arriving);
// If the request has missed its turn, sets its reply to a problem. Returns false if the node has no
// time even to read and discard the body.
bool body_turn_resume(struct request *request);
// Call it when the body is complete. Refuses the request if its client has left during the wait.
void body_turn_check_client(struct request *request);
