// SPDX-License-Identifier: Apache-2.0
// Paths may contain secrets, so a log line names only the route and the request's ID.
#include "api/timing.h"

#include <inttypes.h>
#include <string.h>

#include "api/wire/decimal.h"
#include "api/request.h"
#include "base/clock.h"
#include "base/log.h"

enum {
    PHASES_MAX = 3,
    DIGITS_MAX = DECIMAL_MAX + 5,
    LINES_MAX = 10, // log lines about slow requests, per second
};

struct phase {
    const char *name;
    uint64_t ns;
};

// Skips a phase whose end was not recorded. Its time then counts towards the next phase.
static void add_phase(struct phase *phases, unsigned *count, const char *name, uint64_t *since_ns,
                      uint64_t until_ns)
{
    if (until_ns < *since_ns)
        return;
    phases[(*count)++] = (struct phase){.name = name, .ns = until_ns - *since_ns};
    *since_ns = until_ns;
}

// Lists the phases that the request spent in the backend, in order, and returns their number.
static unsigned list_phases(const struct request *request, struct phase phases[PHASES_MAX])
{
    const struct timing *timing = &request->timing;
    const struct submission *submission = &request->submission;
    uint64_t since_ns = timing->begun_ns;
    unsigned count = 0;

    if (timing->completed_ns == 0)
        return 0;
    if (submission->received_ns == 0) {
        add_phase(phases, &count, "barrier", &since_ns, timing->completed_ns);
        return count;
    }
    add_phase(phases, &count, "queue", &since_ns, submission->proposed_ns);
    add_phase(phases, &count, "commit", &since_ns, submission->committed_ns);
    add_phase(phases, &count, "execute", &since_ns, timing->completed_ns);
    return count;
}

// Writes `ns` as milliseconds with three decimals, and a NUL. Returns a pointer to the NUL.
static char *put_ms(char *at, uint64_t ns)
{
    uint64_t us = ns % NS_PER_MS / 1000;

    at = decimal_put(at, ns / NS_PER_MS);
    *at++ = '.';
    *at++ = (char)('0' + us / 100);
    *at++ = (char)('0' + us / 10 % 10);
    *at++ = (char)('0' + us % 10);
    *at = '\0';
    return at;
}

_Static_assert(TIMING_MAX >= PHASES_MAX * (sizeof ", commit;dur=" + DIGITS_MAX),
               "the header has room for all phases");

bool timing_header(const struct request *request, char into[TIMING_MAX])
{
    struct phase phases[PHASES_MAX];
    unsigned count = list_phases(request, phases);

    for (unsigned i = 0; i < count; i++) {
        into = stpcpy(into, i > 0 ? ", " : "");
        into = stpcpy(into, phases[i].name);
        into = put_ms(stpcpy(into, ";dur="), phases[i].ns);
    }
    return count > 0;
}

// Returns whether the request is expected to be slow: a long poll, a stream, or a read with
// ?min_zxid.
static bool is_expected_to_wait(const struct request *request)
{
    return query_has(&request->query, QUERY_WAIT) || query_has(&request->query, QUERY_MIN_ZXID) ||
           request->reply.stream != NULL;
}

static void put_phases(struct buffer *pairs, const struct request *request, uint64_t sent_ns)
{
    const struct timing *timing = &request->timing;
    struct phase phases[PHASES_MAX];
    char digits[DIGITS_MAX];

    put_ms(digits, sent_ns - timing->begun_ns);
    buffer_printf(pairs, " total_ms=%s", digits);
    unsigned count = list_phases(request, phases);
    for (unsigned i = 0; i < count; i++) {
        put_ms(digits, phases[i].ns);
        buffer_printf(pairs, " %s_ms=%s", phases[i].name, digits);
    }
    put_ms(digits, sent_ns - timing->replied_ns);
    buffer_printf(pairs, " send_ms=%s", digits);
}

void timing_log(const struct request *request, uint64_t sent_ns)
{
    struct service *service = request->service;
    const struct timing *timing = &request->timing;
    uint64_t limit_ns = service->limits.slow_request_ms * NS_PER_MS;
    struct buffer pairs = {0};
    uint64_t left_out;

    if (limit_ns == 0 || timing->replied_ns == 0 || sent_ns - timing->begun_ns < limit_ns ||
        is_expected_to_wait(request) || !log_pace_allows(&service->slow, LINES_MAX, &left_out))
        return;
    buffer_printf(&pairs, "request=%s resource=%s status=%d", request->id,
                  request->route != NULL ? request->route->operation : "unknown",
                  request->reply.status);
    put_phases(&pairs, request, sent_ns);
    if (left_out > 0)
        buffer_printf(&pairs, " others=%" PRIu64, left_out);
    buffer_u8(&pairs, '\0');
    log_write(LOG_WARNING, "slow request", "%s", (const char *)pairs.data);
    buffer_deinit(&pairs);
}
