// SPDX-License-Identifier: Apache-2.0
// The loop of `curlew watch` that keeps a value in a file and runs a command for each new value.
#pragma once

#include "cli/client/call.h"

struct agent_options {
    const char *path;
    bool group;           // the value is the group's members, one per line
    bool object;          // the value is the subtree as one JSON object
    const char *filter;   // shell command that turns the value into the text; NULL: none
    const char *into;     // file that stores the text; NULL: none
    const char *report;   // group that learns the result of each update; NULL: none
    char *const *command; // command[0] is NULL if there is no command
    int64_t settle_ms;    // an update waits until the value has not changed for this long
    int64_t spread_ms;    // and then for a random part of this time
    int64_t least;        // a value with fewer lines is not used
    bool apply_old;       // after a failed command, run it again for the restored text
};

struct report;

// Runs the loop. Returns only after a failure that retrying cannot fix (see cli/client/outage.h).
// SIGTERM, SIGINT and SIGHUP end the process, but the first such signal lets a running command
// finish. `report` may be NULL.
enum status agent_run(struct call *call, const struct agent_options *options,
                      struct report *report);
