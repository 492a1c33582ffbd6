// SPDX-License-Identifier: Apache-2.0
// Tracks how long each session may still be silent. Every node keeps a clock for the sessions in
// its state, but only the leader's matters: the leader proposes to end sessions whose time has run
// out.
//
// A session never expires early. The clock advances by at most SESSION_STEP_NS per call, so a
// stopped process or a late loop lengthens every session. A new leader gives every session its full
// timeout again.
//
// Thread: any; the clock has its own lock.
#pragma once

#include "server/sessions/heard_time.h"
#include "storage/state/session.h"

struct session_clock;

enum {
    SESSION_STEP_NS = 50000000,
    SESSIONS_CHECKED_PER_STEP = 20000, // most sessions checked per step; any others expire later
};

// `heard` supplies the time that does not count against clients. It is borrowed.
struct session_clock *session_clock_new(const struct heard_time *heard);
void session_clock_free(struct session_clock *clock);

// Adds a session, or updates one that was bound again (with a new generation), and gives it its
// full timeout.
void session_clock_set(struct session_clock *clock, const struct session_info *session);
void session_clock_remove(struct session_clock *clock, uint64_t id);
// Removes all sessions, for when the state is replaced.
void session_clock_clear(struct session_clock *clock);
// Restarts the timeout of a session whose client was heard from. Returns whether the session is
// known.
bool session_clock_touch(struct session_clock *clock, uint64_t id);
// Returns whether the session is known and `proof` (SESSION_PROOF_BYTES) matches it.
bool session_clock_proves(struct session_clock *clock, uint64_t id, const uint8_t *proof);
// Call it when the clock runs again after `stall_ms` in which clients were not served; a new leader
// passes UINT64_MAX. A session gets its full timeout if the stall took more than a third of it.
// Returns the timeout in seconds below which that holds, or UINT32_MAX for all.
uint32_t session_clock_resume(struct session_clock *clock, uint64_t stall_ms);
// session_clock_advance calls `expired` for each session whose time has run out, and again after
// another timeout if the session still exists. The callback must not use the clock. Thread: that of
// heard_time_advance. `session` has the id, generation, timeout, name and address.
typedef void (*session_expired)(void *context, const struct session_info *session);
void session_clock_advance(struct session_clock *clock, uint64_t elapsed_ns,
                           session_expired expired, void *context);
size_t session_clock_count(struct session_clock *clock);
