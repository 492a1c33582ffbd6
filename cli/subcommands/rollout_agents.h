// SPDX-License-Identifier: Apache-2.0
// The agents that `curlew rollout` has seen in a group of reports, and the state of each.
//
// An agent that leaves the group is remembered, because a frozen one leaves too when its time is
// over. It is forgotten when a member replaces it: one that watches the same path, and was first
// seen later.
#pragma once

#include "cli/client/exchange.h"
#include "cli/text/json.h"
#include "cli/text/notify.h"

enum { WHY_MAX = 1024 };

// A value that agents watch.
struct watched {
    char *path;
    bool is_object;
    // The caller sets the other members.
    char etag[ETAG_MAX]; // the last one that was read, without W/; "": none
    char why[WHY_MAX];   // why the path has no ETag at present; "": it has
    unsigned round;      // in which it was read
};

struct reporter {
    struct brief host, etag, error; // from its report; "": missing
    struct watched *watched;
    unsigned first_list, last_list; // the numbers of the first and the last list that had it
    bool replaces;                  // it has replaced another agent
    bool is_replaced;
};

// Starts zeroed.
struct reporters {
    struct reporter *at;
    size_t count;
    unsigned lists;             // the number of lists that were taken
    size_t bytes;               // the memory in use, roughly
    struct json_object *places; // for each member, its index in `at`
    struct json_object *values; // for each watched value, its struct as user data
};

// In the order of the output.
enum verdict { VERDICT_REFUSED, VERDICT_BEHIND, VERDICT_CURRENT, VERDICT_NONE };

// Takes the array `members` of a group. Returns false after an error message, such as for a member
// that is no report.
bool reporters_take(struct reporters *reporters, struct json_object *members);
// Lets new members replace the agents that have left. The ETags must be up to date.
void reporters_replace(struct reporters *reporters);
bool reporters_has_left(const struct reporters *reporters, const struct reporter *reporter);
// Returns VERDICT_NONE for an agent that was replaced, or has left with the current value.
enum verdict reporters_judge(const struct reporters *reporters, const struct reporter *reporter);
void reporters_deinit(struct reporters *reporters);

// Skips the W/ that a compressing proxy adds.
const char *etag_without_weakness(const char *etag);
