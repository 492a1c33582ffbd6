// SPDX-License-Identifier: Apache-2.0
// The member with which an agent tells `curlew rollout` which value it has taken or refused. It has
// threads of its own, and ends with the process, because its connection closes then.
#pragma once

#include "cli/jobs/agent.h"
#include "cli/jobs/lock_entry.h"

struct report {
    const struct agent_options *options;
    struct call call; // a copy, so that an outage of the report does not change the agent's retries
    struct buffer first_value;
    struct lock_entry_spec spec;
    struct lock_entry *entry;
};

// Returns whether the paths in the options allow a report. If not, says why on standard error.
bool report_check(const struct agent_options *options);
// Starts to join the group. All three arguments must stay until the process ends.
void report_start(struct report *report, const struct call *call,
                  const struct agent_options *options);
// Reports the result for the value with this ETag, without waiting. An empty `error` is a success.
void report_set(const struct report *report, const char *etag, const char *error);
