// SPDX-License-Identifier: Apache-2.0
// Removes the entries of `curlew lock --keep` whose time is over. The cluster does that too, but a
// ttl runs in log time, which stops while there is no leader.
//
// An entry is removed only if two independent measurements say that its time is over: that of the
// cluster's clock, and that of this machine's clock against the holder's. So one wrong clock cannot
// make a job run twice.
#pragma once

#include "cli/client/call.h"

// Adds the members that overdue_remove needs to the value of a new entry.
void overdue_mark(struct json_object *value, int64_t keep_ms);
// Entries without those members stay. After a failure, which is not reported, the entry stays too.
void overdue_remove(struct client *client, const char *lock);
