// SPDX-License-Identifier: Apache-2.0
// Applies a transaction of ZooKeeper's log to the draft.
//
// The snapshot may hold the change already, or a later one. So a record sets versions instead of
// counting them, a parent's counter and pzxid only rise, and a missing znode is skipped: a later
// record deletes it.
#pragma once

#include "server/adopt/draft.h"
#include "server/adopt/txn_log.h"

// `exact`: there was no snapshot, so a missing znode is an error. *digest is that of the tree before
// the call, and then after it. Errors: see draft_error_is_damage.
enum error replay(struct draft *draft, const struct txn *txn, bool exact,
                  struct stated_digest *digest);
