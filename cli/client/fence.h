// SPDX-License-Identifier: Apache-2.0
// The variables in which `curlew lock` describes its lock to a command: the tokens (CURLEW_FENCE),
// the cluster's id and the path (CURLEW_LOCK), and how it reached that cluster (CURLEW_LOCK_URL).
#pragma once

#include "base/bytes.h"
#include "cli/client/settings.h"

// Returns the tokens of the enclosing locks, or NULL if there are none.
const char *fence_tokens(void);
// Returns whether writes to this cluster must carry the tokens. They must, unless it is certain
// that the lock is another cluster's. Another id alone is no proof, because a restore changes it.
// `name` is the name after @, or NULL. `id` begins with the cluster's id.
bool fence_applies(const struct settings *settings, const char *name, const char *id);
// Appends the value of CURLEW_LOCK_URL for a lock in this cluster.
void fence_describe(const struct settings *settings, const char *name, struct buffer *into);
