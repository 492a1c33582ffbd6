// SPDX-License-Identifier: Apache-2.0
// Runs a command only while a lock is held. The command is killed before the lock can expire. If
// another client removes the entry, as `curlew unlock` does, the command ends only after that.
#pragma once

#include "cli/jobs/lock_entry.h"

enum {
    GUARDED_LOST = 123,        // the lock was lost, and the command was ended
    GUARDED_FAILED = 125,      // the command could not be started; the status of env(1)
    GUARDED_INTERRUPTED = 256, // by Ctrl-C; the caller calls foreground_interrupt
    GUARDED_DISMISSED = 257,   // like GUARDED_LOST, after a signal asked this program to end
};

struct guarded {
    const struct call *call; // names the cluster
    char *const *command;    // NULL-terminated
    const char *lock;        // cluster id and path, passed to the command in CURLEW_LOCK
    bool free;               // the command gets no token, and its children may outlive the lock
};

// Sets `waited` to the signals that guarded_run waits for, including LOCK_ENTRY_SIGNAL but no
// ignored ones. Blocks them, and also SIGTTIN, SIGTTOU and SIGPIPE. Stores the previous mask, which
// the command will get, in `before`.
void guarded_block(sigset_t *waited, sigset_t *before);
// Ends this program as the signal would, even as process 1.
_Noreturn void guarded_die(int number);
// Replaces this process with the command, or exits with 126 or 127 as a shell does.
_Noreturn void guarded_exec(char *const *command, char *const *environment, const sigset_t *mask);
// Runs the command; the lock must be held. Returns the command's exit status as a shell reports it,
// or a GUARDED_* value.
int guarded_run(const struct guarded *guarded, struct lock_entry *entry, int64_t timeout_ms,
                const sigset_t *waited, const sigset_t *before);
