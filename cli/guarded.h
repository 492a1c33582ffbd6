// SPDX-License-Identifier: Apache-2.0
// A command that runs only while a place exists: it is ended before anybody else can hold the lock.
#pragma once

#include "cli/place.h"

enum {
    GUARDED_LOST = 123,        // the lock was lost, and the command was ended
    GUARDED_FAILED = 125,      // it could not be started, as env(1) says
    GUARDED_INTERRUPTED = 256, // by Ctrl-C: foreground_interrupt tells the rest of the job
    GUARDED_DISMISSED = 257,   // as GUARDED_LOST, when somebody had asked this program to end
};

struct guarded {
    char *const *command; // NULL ends it
    const char *lock;     // cluster and path, which the command finds in CURLEW_LOCK
    bool free; // the command gets neither token nor connection: it may start what lives on
};

// The signals that guarded_run waits for, PLACE_SIGNAL among them, and none that is ignored. Blocks them, and those that a terminal sends to the
// background; `before` gets the mask of the caller, which the command will have.
void guarded_block(sigset_t *waited, sigset_t *before);
// Ends this program as the signal would, even as process 1.
_Noreturn void guarded_die(int number);
// Replaces this process with the command, or exits with 126 or 127 as a shell does.
_Noreturn void guarded_exec(char *const *command, char *const *environment, const sigset_t *mask);
// Runs the command. Requires that the place is held. Returns its status as a shell tells it, or one of the above.
int guarded_run(const struct guarded *guarded, struct place *place, int64_t timeout_ms,
                const sigset_t *waited, const sigset_t *before);
