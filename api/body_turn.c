// SPDX-License-Identifier: Apache-2.0
// The ticket is the request's own submission, which is unused until the body is complete.
#include "api/body_turn.h"

#include <stdlib.h>

#include "api/reply.h"
#include "api/result.h"
#include "api/submit.h"
#include "base/clock.h"

// A body without a length counts as the largest possible, once it has turned out to be large.
static uint64_t expected_bytes(const struct request *request, size_t arriving)
{
    const char *length = request->headers.value[HEADER_CONTENT_LENGTH];

    if (length != NULL)
        return strtoull(length, NULL, 10);
    return request->body.length + arriving > BUDGET_SMALL_BYTES ? request_body_max(request) : 0;
}

bool body_turn_await(struct request *request, size_t arriving)
{
    if (request->turn.asked_ns != 0 || request->reply.status != STATUS_NONE)
        return false;
    uint64_t bytes = expected_bytes(request, arriving);
    if (bytes <= BUDGET_SMALL_BYTES || !atomic_load(&request->service->open))
        return false;
    request->turn.asked_ns = clock_monotonic_ns();
    return submit_ticket(request, bytes);
}

static void refuse(struct request *request, enum error error)
{
    struct result none;

    buffer_deinit(&request->body);
    request_hold(request, 0);
    request->outcome = error;
    result_open(request, &none);
}

bool body_turn_resume(struct request *request)
{
    uint64_t now_ns = clock_monotonic_ns(), answered_ns = request->timing.completed_ns;

    request->turn.waited_ns = now_ns - request->turn.asked_ns;
    if (request->outcome != ERROR_OK) {
        refuse(request, request->outcome);
        return !submission_is_overdue(&request->submission, answered_ns);
    }
    request->turn.bytes = request->submission.announced;
    request->submission.received_ns = request->timing.completed_ns = 0;
    return true;
}

// With HTTP/1.1, the end of a connection arrives only after the whole body.
void body_turn_check_client(struct request *request)
{
    if (request->turn.waited_ns > SUBMISSION_ABANDONED_MS * NS_PER_MS &&
        request->reply.status == STATUS_NONE && request->carrier->inspect(request).closed)
        refuse(request, ERROR_OVERLOADED);
}
