// SPDX-License-Identifier: Apache-2.0
// The warning names the option whose file the operator must replace.
#include "edge/expiry.h"

#include <stdio.h>
#include <time.h>

enum { DAY_S = 86400 };

static const struct {
    uint64_t notice_s; // the same as in docs/monitoring/alerts.yaml
    const char *option;
    const char *consequence;
} uses[CERTIFICATE_USES] = {
    [CERTIFICATE_FOR_PEERS] = {28ull * DAY_S, "--peer", "new connections between nodes"},
    // Shorter, because these are often renewed automatically, a few weeks before they expire.
    [CERTIFICATE_FOR_CLIENTS] = {14ull * DAY_S, "--tls", "new connections of clients"},
};

static const struct {
    const char *name;
    const char *option; // follows that of the use; NULL: --cluster-key
} parts[TLS_PARTS] = {
    [TLS_OWN] = {"the certificate", "certificate"},
    [TLS_INTERMEDIATE] = {"an intermediate certificate", "certificate"},
    [TLS_AUTHORITY] = {"the authority's certificate", "authority"},
    [TLS_CLUSTER_KEY] = {"the authority's certificate", NULL},
};

enum expiry_state expiry_state(enum certificate_use use, struct tls_expiry expiry, uint64_t now_s)
{
    if (expiry.end_s == 0 || expiry.end_s >= now_s + uses[use].notice_s)
        return EXPIRY_FAR;
    return expiry.end_s < now_s ? EXPIRY_PAST : EXPIRY_NEAR;
}

bool expiry_warning(uint16_t node, enum certificate_use use, struct tls_expiry expiry,
                    uint64_t now_s, char warning[EXPIRY_WARNING_MAX])
{
    enum expiry_state state = expiry_state(use, expiry, now_s);
    time_t end = (time_t)expiry.end_s;
    struct tm utc;
    char date[32], owner[16] = "this node", option[32] = "--cluster-key";

    if (state == EXPIRY_FAR || gmtime_r(&end, &utc) == NULL)
        return false;
    strftime(date, sizeof date, "%Y-%m-%d at %H:%M UTC", &utc);
    if (node != 0)
        snprintf(owner, sizeof owner, "node %u", (unsigned)node);
    if (parts[expiry.part].option != NULL)
        snprintf(option, sizeof option, "%s-%s", uses[use].option, parts[expiry.part].option);
    snprintf(warning, EXPIRY_WARNING_MAX, "%s in %s of %s %s on %s: renew it, or %s %s",
             parts[expiry.part].name, option, owner, state == EXPIRY_PAST ? "expired" : "expires",
             date, uses[use].consequence, state == EXPIRY_PAST ? "fail" : "will fail");
    return true;
}

bool expiry_remind(struct expiry_reminder *reminder, enum expiry_state state, uint64_t end_s,
                   uint64_t now_s)
{
    if (state == reminder->state && end_s == reminder->end_s && now_s < reminder->logged_s + DAY_S)
        return false;
    *reminder = (struct expiry_reminder){.state = state, .end_s = end_s, .logged_s = now_s};
    return state != EXPIRY_FAR;
}
