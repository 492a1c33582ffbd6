// SPDX-License-Identifier: Apache-2.0
// Tells the operator which session has expired, and so why a lock has moved.
#pragma once

#include "storage/state/session.h"
#include "storage/view/live.h"

// Logs the end of a session, which has deleted `ephemerals` znodes at `zxid`. Thread: apply.
void expiry_log(struct live *live, const struct session_info *session, uint32_t ephemerals,
                uint64_t zxid);
