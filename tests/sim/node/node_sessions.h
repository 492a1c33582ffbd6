// SPDX-License-Identifier: Apache-2.0
// Session expiry in a simulated node: the daemon's code, connected as in server/node/node_ports.c.
//
// The simulator keeps its own record of when the node heard from each session. With it, the oracle
// "silence" checks that a leader proposes to end a session only after it has run for the whole
// timeout without hearing from that session.
#pragma once

#include "tests/sim/node/node.h"

// Starts session expiry with the sessions of the recovered state.
void node_sessions_start(struct node *node);
// Frees the node's session expiry. Call it after the replica is freed.
void node_sessions_stop(struct node *node);

// Call after each committed transaction.
void node_sessions_changed(struct node *node);
// Call after a checkpoint has replaced the state.
void node_sessions_installed(struct node *node);

// Returns whether the node's state has the session.
bool node_sessions_has(struct node *node, uint64_t session);
// Records a request with the session's credential. Returns whether this node knows the session.
bool node_sessions_touch(struct node *node, uint64_t session, const uint8_t *proof);
void node_sessions_renew(struct node *node, struct read_wait *wait);
// Returns whether a leader has proposed to end the session because it was silent.
bool node_sessions_was_silent(const struct world *world, uint64_t session);
// Handles a frame of server/sessions/touch_frame.h.
void node_sessions_receive(struct node *node, uint16_t from, const void *data, size_t length);

// The core loop calls these in each iteration and at each tick.
void node_sessions_run(struct node *node);
void node_sessions_tick(struct node *node);
void node_sessions_on_after_tick(struct world *world, struct event *event);
// Call when the node begins an orderly shutdown.
void node_sessions_drain(struct node *node);
// Records that the process is paused for `real_ns`.
void node_sessions_pause(struct node *node, uint64_t real_ns);
// Records that a pause ends `real_ns` earlier than planned.
void node_sessions_resume(struct node *node, uint64_t real_ns);
