// SPDX-License-Identifier: Apache-2.0
// All that runs for sessions in a node, plugged into its loop and its state: the keeper, the reaper and
// what follows when a client leaves.
#pragma once

#include "base/metrics.h"
#include "server/replication/core_loop.h"
#include "storage/state/live.h"

struct sessions;

struct sessions_settings {
    uint16_t node;               // this one
    uint64_t boot;               // its boot_count
    uint64_t contact_ns;         // since a quorum followed, after which nothing expires
    struct counter *expirations; // of sessions that this node proposed to end
};

// Starts with the sessions of the live state; before the loop and the apply thread run. What cannot be
// read ends the process, here and below (exit status 71).
struct sessions *sessions_start(struct core_loop *loop, struct live *live,
                                const struct sessions_settings *settings);
// Nothing is proposed any more, renewals are answered. Then the loop may drain. NULL is allowed.
void sessions_drain(struct sessions *sessions);
// See session_keeper_retire.
void sessions_retire(struct sessions *sessions);
// Requires that the loop is gone. NULL is allowed.
void sessions_free(struct sessions *sessions);

// Events of the apply thread.
void sessions_changed(struct sessions *sessions, const struct state *state);
void sessions_installed(struct sessions *sessions);
// Of the core loop; see core_loop_ports, network_ports.
void sessions_tick(struct sessions *sessions);
// Another node has said in a report whether it is busy.
void sessions_hear_of(struct sessions *sessions, uint16_t node, bool busy);
// turn_ns: how long the longest turn of this node's threads has lasted; see
// server/sessions/heard_time.h.
void sessions_after_tick(struct sessions *sessions, uint64_t turn_ns);
// Whether the node's next report says that it is busy. Once for each report.
bool sessions_report_busy(struct sessions *sessions, uint64_t turn_ns);
void sessions_turn(struct sessions *sessions);
void sessions_receive(struct sessions *sessions, uint16_t from, const void *data, size_t length);
// Of clients; see edge/backend.h. Thread: any.
bool sessions_touch(struct sessions *sessions, uint64_t id, const uint8_t *proof);
void sessions_renew(struct sessions *sessions, struct read_wait *wait);
void sessions_name_stream(struct sessions *sessions, struct session_binding *binding);
void sessions_depart(struct sessions *sessions, uint64_t id, const struct session_binding *binding,
                     uint32_t grace_ms);
