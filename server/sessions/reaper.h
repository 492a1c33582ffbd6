// SPDX-License-Identifier: Apache-2.0
// The reaper thread. On the leader, it checks a few times a second for expired containers, TTL
// znodes and tokens, and proposes to delete them. It also proposes to continue the count for quotas
// that are still being counted. A failed proposal is repeated at a later check.
#pragma once

#include "server/replication/core_loop.h"
#include "storage/view/live.h"

struct reaper;

struct reaper *reaper_start(struct core_loop *loop, struct live *live);
// Drops the oldest changes of the histories until they have at most this size, to make room. Any
// node can do this. It gives up when a step fails, or a subtree has a recorded history.
// Thread: any.
void reaper_drop_old(struct reaper *reaper, uint64_t kept_bytes);
// Ends the thread, which then proposes nothing more.
void reaper_stop(struct reaper *reaper);
// Requires that no proposal is in flight. NULL is allowed.
void reaper_free(struct reaper *reaper);
