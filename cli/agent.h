// SPDX-License-Identifier: Apache-2.0
// The loop of `curlew watch` that keeps a value in a file and runs a command for each new value.
#pragma once

#include "cli/call.h"

struct agent_options {
    const char *path;
    bool group;           // the value is the list of its members, one per line
    bool recursive;       // -r was given: a parent with an empty first value is refused
    const char *filter;   // shell command that makes the text from the value; NULL: none
    const char *into;     // file that keeps the text; NULL: none
    char *const *command; // its first word is NULL: none
    int64_t settle_ms;    // a change waits until the value has not changed for this long
    int64_t spread_ms;    // and then for a random part of this
    int64_t least;        // a value with fewer lines is not used
};

// Returns only after a failure that waiting does not cure (see cli/outage.h), or if it refuses
// `recursive`. SIGTERM, SIGINT and SIGHUP end the process, but the first of them lets a running
// command finish.
enum status agent_run(struct call *call, const struct agent_options *options);
