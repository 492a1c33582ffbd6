// SPDX-License-Identifier: Apache-2.0
// Decides when this node may pass on its next bulk command. A command occupies the window until
// this node and every voter that is in step have executed it. The window is about as large as what
// left it within the target time. So the queues behind it hold about that much work, on any link or
// disk, and a small command waits no longer in them.
//
// The leader closes the windows of all nodes while the log is ahead of its pace (pace.h). If bulk
// waited for that at the leader, the later commands of its node would have to wait too.
#pragma once

#include "edge/submission.h"
#include "paxos/paxos.h"

enum {
    BULK_GRANTS = 256,
    BULK_HEAVY = 8, // heavy commands that this node may have passed on and not executed
};

// The leader sets the gate once per report, also for itself. So all nodes get the same chances.
enum bulk_gate {
    BULK_FREE,   // there is no pace
    BULK_PACED,  // there is one, and the log is within it
    BULK_CLOSED, // the log is ahead of it
};

// What a peer has reported, and what was measured of it.
struct bulk_report {
    uint16_t node;
    paxos_slot executed;
    uint64_t round_trip_ns; // 0: unknown
    enum bulk_gate gate;
};

struct bulk_peer {
    struct bulk_report report; // with the shortest round trip so far
    uint64_t flush_ns;
    uint64_t heard_ns;
    uint64_t moved_ns; // when it last executed something, or had nothing to execute
    paxos_slot goal;   // what this node had executed at `goal_ns`
    uint64_t goal_ns;
    bool in_step;
    // The rate of this node's bulk in the last second in which the peer was in step; 0 if the peer
    // did not limit it. A new second began at `second_ns`, when `passed` was `second_passed`.
    uint64_t bytes_per_ms, second_ns, second_passed;
    bool limits; // it was slow to reach a goal in this second
};

// Commands that were passed on together.
struct bulk_grant {
    uint64_t bytes;
    uint64_t began_ns;
    uint64_t end;    // this node's first sequence after them
    paxos_slot slot; // they are in this slot or earlier ones; 0: not executed here yet
};

// A zeroed struct is an empty window.
struct bulk_window {
    struct bulk_grant grants[BULK_GRANTS]; // a ring, oldest first
    size_t first, count;
    uint64_t used;               // bytes of all grants
    uint64_t newest_bytes;       // of the last command that passed
    uint64_t took_ns;            // how long the last grant that was freed had been in the window
    uint64_t recent;             // bytes that have left the window, fading with time
    uint64_t faded_ns;           // when `recent` last faded
    uint64_t passed;             // all bytes that have left the window
    uint64_t target_ns;          // as of the last update
    uint64_t heavy[BULK_HEAVY];  // a ring: the sequence after each of the last heavy commands
    size_t heavy_count;          // all so far
    uint64_t oldest;             // as of the last update
    uint64_t flush_ns, noted_ns; // this node's flushes, and when they were last noted
    uint64_t most_per_ms;        // limit for the sake of a voter that is out of step; 0: none
    uint64_t next_ns;            // when that limit allows the next command
    bool has_room_limit;         // the owner sets these two: see replica_set_room
    uint64_t room_bytes;
    enum bulk_gate own_gate; // the owner sets it; it counts while this node leads
    enum bulk_gate gate;     // that of the leader, as of the last update
    struct bulk_peer peers[PAXOS_NODES_MAX];
};

// Notes a report. `flush_ns` is the peer's usual flush, and `executed` this node's own slot.
void bulk_window_hear(struct bulk_window *window, const struct bulk_report *report,
                      uint64_t flush_ns, paxos_slot executed, uint64_t now_ns);
// Stops waiting for a peer whose connection has ended.
void bulk_window_forget(struct bulk_window *window, uint16_t node);
// Notes this node's usual flush. Call it a few times a second.
void bulk_window_note_flush(struct bulk_window *window, uint64_t flush_ns, uint64_t now_ns);
// Frees what is executed everywhere. This node has executed its sequences below `oldest`. Call it
// before the next three functions.
void bulk_window_update(struct bulk_window *window, const struct paxos_status *status,
                        uint64_t oldest, uint64_t now_ns);
uint64_t bulk_window_size(const struct bulk_window *window);
// Returns whether the submission may pass. If any room is left, a command of any size does.
bool bulk_window_admits(const struct bulk_window *window, const struct submission *submission);
void bulk_window_take(struct bulk_window *window, const struct submission *submission,
                      uint64_t sequence);
