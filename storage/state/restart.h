// SPDX-License-Identifier: Apache-2.0
// Turns the state of a backup into the first state of a new cluster. Clients must not mistake
// anything from the old cluster for part of the new one. So the new zxids are above all old ones,
// all sessions end, and the history of watchers is empty.
#pragma once

#include "storage/state/state.h"

// Makes a loaded state the first state of a cluster. Every session ends as by OP_SESSION_CLOSE, and
// lock entries without a session are deleted. The history, origins and members are emptied.
// Idempotency keys stay, because the effects of their requests are in the tree.
//
// `zxid` becomes the state's zxid, and these deletions carry it. Requires that it is above the
// current one (asserted), and that no view is open. `members` are the new voters. Sets *sessions to
// the number of sessions ended. Errors: IO, DISK_FULL, CORRUPT; the state is then unchanged.
enum error state_restart(struct state *state, uint64_t zxid, const struct paxos_members *members,
                         uint64_t *sessions);

// Deletes all tokens from a loaded state, because some may have been revoked since the backup.
// Errors: as state_restart.
enum error state_drop_tokens(struct state *state);

// Returns the first zxid of a cluster that is restored at `wall_ms` from a state at `zxid`. It is
// the seconds since 1970 times 2^20, to the millisecond. That is above every zxid of a cluster with
// fewer than a million writes per second, even one that was just restored from the same backup. If
// it is not above `zxid`, returns `zxid` + 2^32.
uint64_t restart_zxid(uint64_t zxid, uint64_t wall_ms);
