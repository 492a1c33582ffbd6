// SPDX-License-Identifier: Apache-2.0
// Measures the space left for the database. A tmpfs reports its own size, but its pages count as
// memory of the process. A container that fills its memory this way is killed, and is killed again
// at each start.
#pragma once

#include "storage/state/live.h"

// Like live_room, but for a database in a tmpfs the free space is capped by the memory limit.
// Thread: any.
enum error database_space_read(struct live *live, uint64_t enough, struct state_room *room);
// Returns the pair `action`, after a space, for the log line about a full database.
const char *database_space_advice(const struct state_room *room);
