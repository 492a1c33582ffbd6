// SPDX-License-Identifier: Apache-2.0
// Lets a thread wait instead of ending the process when a disk has no free byte. The reserves
// normally prevent that (server/room/rules.h), but other programs and other nodes can use them
// up. To the cluster, a waiting node looks like one whose disk hangs.
#pragma once

#include "storage/state/state.h"

// Installs a handler for SIGBUS, which is how a write to the database's map fails. The process then
// exits with a message, unless the thread has called no_space_guard.
void no_space_catch_sigbus(void);
// Makes this thread wait if it cannot get a page of this state. NULL ends that.
void no_space_guard(const struct state *state);
// Pauses before the journal tries again. Returns false if it must give up.
bool no_space_wait_for_journal(void);
// Returns whether a thread has been waiting for three seconds or more. Thread: any.
bool no_space_is_stuck(void);
// Ends all waiting for ever, because the process stops. Thread: any.
void no_space_give_up(void);
