// SPDX-License-Identifier: Apache-2.0
// See the header. The pauses double and have jitter, so that agents do not all retry together.
#include "cli/client/outage.h"

#include "base/random.h"

enum {
    FIRST_PAUSE_MS = 1000,
    LAST_PAUSE_MS = 30000,
    TOKEN_PAUSE_MS = 4000, // longest pause after a 401, so that a new token file is used soon
};

// The causes of an outage. Each needs a different action from the operator.
enum cause { CAUSE_AWAY = 1, CAUSE_SETTINGS = 2, CAUSE_TOKEN = 4, CAUSE_GRANTS = 8 };

static enum cause cause_of(const struct reply *reply)
{
    if (problem_is_denial(reply))
        return reply->status == 401 ? CAUSE_TOKEN : CAUSE_GRANTS;
    return reply->misconfigured ? CAUSE_SETTINGS : CAUSE_AWAY;
}

// Returns whether the failure may be temporary. A refusal at the start is usually a mistake. Later,
// an operator may be changing something.
static bool may_be_temporary(const struct outage *outage, const struct settings *settings,
                             const struct reply *reply)
{
    switch (cause_of(reply)) {
    case CAUSE_SETTINGS:
        return outage->answered || settings->node_count > 1; // another node may work
    case CAUSE_TOKEN:
        return outage->answered || token_source_origin(settings->source) != TOKEN_FIXED;
    case CAUSE_GRANTS:
        return outage->answered;
    case CAUSE_AWAY:
        break;
    }
    if (outage->answered && problem_slug(reply).text[0] == '\0')
        return true; // such as the 404 of a proxy that has lost its route
    return problem_is_temporary(reply);
}

int64_t outage_pause_ms(struct outage *outage, struct call *call, const struct reply *reply)
{
    enum cause cause = cause_of(reply);
    // If a 401 is already being retried, it must not become final when --wait expires.
    bool awaits_token = cause == CAUSE_TOKEN && outage->pause_ms != 0;

    outage->answered |=
        outage->insists && (awaits_token || (cause == CAUSE_AWAY && problem_is_temporary(reply)));
    int64_t left_ms = outage->answered ? INT64_MAX : call_start_left_ms(call);
    if (left_ms <= 0 || !may_be_temporary(outage, &call->settings, reply))
        return -1;
    if ((outage->reported & cause) == 0)
        problem_report_retry(&call->settings, reply);
    outage->reported |= cause;
    outage->client = &call->client;
    call->client.in_outage = true;

    bool has_file = token_source_origin(call->settings.source) == TOKEN_FILE;
    unsigned last = cause == CAUSE_TOKEN && has_file ? TOKEN_PAUSE_MS : LAST_PAUSE_MS;
    unsigned most = outage->pause_ms == 0 ? FIRST_PAUSE_MS : 2 * outage->pause_ms;
    outage->pause_ms = most < last ? most : last;
    int64_t pause_ms = (int64_t)(outage->pause_ms - random_u64() % (outage->pause_ms / 2));
    return pause_ms < left_ms ? pause_ms : left_ms;
}

bool outage_end(struct outage *outage)
{
    bool ends = outage->pause_ms != 0;

    if (ends) {
        notify("the cluster answers again");
        outage->client->in_outage = false;
    }
    *outage = (struct outage){.answered = true};
    return ends;
}
