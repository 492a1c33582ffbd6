// SPDX-License-Identifier: Apache-2.0
// The thread that looks a few times a second, on the leader, which containers, TTL znodes and tokens are
// due, and proposes to delete them; and which quotas are still being counted. What is proposed in vain is proposed again.
#pragma once

#include "server/replication/core_loop.h"
#include "storage/state/live.h"

struct reaper;

struct reaper *reaper_start(struct core_loop *loop, struct live *live);
// Ends the thread: nothing more is proposed.
void reaper_stop(struct reaper *reaper);
// Requires that no proposal is under way any more. NULL is allowed.
void reaper_free(struct reaper *reaper);
