// SPDX-License-Identifier: Apache-2.0
// See the header. The pauses double and have a random part, so that many agents do not return at once.
#include "cli/outage.h"

#include <unistd.h>

#include "base/clock.h"
#include "base/random.h"

enum { FIRST_PAUSE_MS = 1000, LAST_PAUSE_MS = 30000 };
#define MS_NS 1000000ull

// A refusal at the start is usually a mistake. Later, an operator may be changing the grants.
static bool may_pass(const struct outage *outage, const struct call *call,
                     const struct reply *reply)
{
    if (reply->status == 401)
        return outage->answered || call->settings.token != NULL;
    if (reply->status == 403)
        return outage->answered;
    return reply->status < 400 || reply->status >= 500 || reply->status == 408 ||
           reply->status == 429;
}

// Before the first answer, a person at a terminal wants to hear of the failure.
static bool has_time(const struct outage *outage, const struct call *call,
                     const struct reply *reply)
{
    int64_t wait_ms = call->common.wait_ms;

    if (outage->answered)
        return true;
    if (wait_ms < 0)
        return isatty(STDERR_FILENO) == 0;
    // The client has already waited that long, except after a 401.
    return reply->status == 401 &&
           clock_monotonic_ns() - outage->began_ns < (uint64_t)wait_ms * MS_NS;
}

int64_t outage_pause_ms(struct outage *outage, struct call *call, const struct request *request,
                        const struct reply *reply)
{
    bool begins = outage->pause_ms == 0;

    if (begins)
        outage->began_ns = clock_monotonic_ns();
    if (!may_pass(outage, call, reply) || !has_time(outage, call, reply))
        return -1;
    if (begins) {
        call_fail(call, request, reply);
        notify("trying again until the cluster answers");
    }
    unsigned most = begins ? FIRST_PAUSE_MS : 2 * outage->pause_ms;
    outage->pause_ms = most < LAST_PAUSE_MS ? most : LAST_PAUSE_MS;
    return (int64_t)(outage->pause_ms - random_u64() % (outage->pause_ms / 2));
}

bool outage_end(struct outage *outage)
{
    bool ends = outage->pause_ms != 0;

    if (ends)
        notify("the cluster answers again");
    *outage = (struct outage){.answered = true};
    return ends;
}
