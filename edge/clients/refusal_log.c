// SPDX-License-Identifier: Apache-2.0
// If several threads find that a line is due, the one that moves `next_ns` writes it.
#include "edge/clients/refusal_log.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"

static const uint64_t quiet_ns = 60 * UINT64_C(1000000000);

static bool is_due(struct refusal_log *log, uint64_t *left_out)
{
    uint64_t now_ns = clock_monotonic_ns();
    uint_fast64_t next_ns = atomic_load(&log->next_ns);

    if (now_ns < next_ns ||
        !atomic_compare_exchange_strong(&log->next_ns, &next_ns, now_ns + quiet_ns)) {
        atomic_fetch_add(&log->left_out, 1);
        return false;
    }
    *left_out = atomic_exchange(&log->left_out, 0);
    return true;
}

void refusal_log_write(struct refusal_log *log, const struct client_address *client,
                       const char *message, const char *reason, const char *action)
{
    char host[INET6_ADDRSTRLEN], quoted_reason[LOG_QUOTED_MAX], quoted_action[LOG_QUOTED_MAX];
    uint64_t left_out;

    if (!is_due(log, &left_out))
        return;
    client_address_write(client, host);
    log_write(LOG_WARNING, message, "client=%s reason=%s action=%s left_out=%" PRIu64, host,
              log_quote(quoted_reason, reason), log_quote(quoted_action, action), left_out);
}
