// SPDX-License-Identifier: Apache-2.0
// The health check of `curlew join`: a shell command that runs again and again, one run at a time.
// No function waits for a run. SIGCHLD announces its end.
#pragma once

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum { HEALTH_REASON_MAX = 320 };

enum health_state { HEALTH_UNKNOWN, HEALTH_PASSES, HEALTH_FAILS };

// Starts zeroed, except for the first four members.
struct health {
    const char *command;  // for sh -c
    int64_t pause_ms;     // between the end of a run and the start of the next
    int64_t timeout_ms;   // a run that takes longer fails
    const sigset_t *mask; // the command's signal mask

    enum health_state state;        // the result of the last run
    char reason[HEALTH_REASON_MAX]; // why it has failed, such as "status 7: connection refused"

    bool runs;
    int line;         // while it runs: a socket to the supervisor. Closing it ends the run
    pid_t supervisor; // 0: there is none
    uint64_t due_ns;  // when the run times out, or the next one starts
};

// Takes the result of a run, ends one that is too slow, and starts one that is due. Returns the
// time until the next call is due, or UINT64_MAX. Call it after each SIGCHLD too. The caller may
// reap any child.
uint64_t health_step(struct health *health);
// Ends the current run. Its processes also end if this program is killed.
void health_stop(struct health *health);
