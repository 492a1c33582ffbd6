// SPDX-License-Identifier: Apache-2.0
// A simulated node: a process that dies and restarts, and a disk that persists. The process runs
// the daemon's driver and core, with simulated threads.
#pragma once

#include "base/fifo.h"
#include "server/catchup/recovery.h"
#include "server/catchup/retention.h"
#include "server/replication/bulk/pace.h"
#include "server/replication/flush_group.h"
#include "server/replication/replica.h"
#include "server/room/rules.h"
#include "storage/durable/identity.h"
#include "storage/view/live.h"
#include "tests/lib/disk_fake.h"
#include "tests/sim/checks/shadow.h"
#include "tests/sim/world.h"

// The journal thread: a queue of jobs, and one group in flight.
struct flush {
    struct fifo jobs;
    struct flush_group group; // in flight; empty when the thread is idle
    uint64_t number;          // number of the event that ends the flush
    uint64_t reached;         // highest persist sequence reported to the core loop
};

// The apply thread: a queue of entries and checkpoints.
struct apply {
    struct fifo jobs;
    bool scheduled;
    uint64_t number;    // number of the event that runs the thread
    paxos_slot reached; // highest slot reported to the core loop
};

struct node_sessions;
struct membership;
struct notifier;
struct catchup_tasks;

struct node {
    struct world *world;
    uint16_t id; // index + 1
    uint16_t index;
    struct disk *disk;
    struct shadow shadow; // the disk's contents according to the completed flushes
    struct shadow torn;   // its contents if the interrupted flush reached the disk
    bool has_torn;
    struct ballot sent_promise;     // highest ballot promised in a message, over all runs
    bool damaged;                   // its disk was damaged, replaced or wiped
    bool disk_replaced;             // its disk was replaced by an empty or older one
    unsigned starts_since_replaced; // starts since the replacement
    struct shadow lost;             // contents of the disk before the replacement
    struct disk *older_disk;        // an earlier copy of the disk, or NULL
    bool retired;                   // it has executed its own removal, and refuses read barriers
    bool wiped;                     // it has left the cluster, and its disk counts as erased
    bool halted;                    // it never starts again
    uint64_t old_until_ns;          // it runs the old release until then (releases.h)
    uint64_t started_ns;            // start time of this run

    bool up;
    uint32_t run; // incremented at each start of the process
    bool silent;  // it sends nothing, because it is about to die
    bool dying;   // pending requests are being failed; ports do nothing
    struct identity identity;
    struct live *live;
    struct state *state; // the current state of `live`
    struct node_sessions *node_sessions;
    struct membership *membership; // NULL unless the seed uses the voter rules
    struct notifier *notifier;
    struct journal *journal;
    struct replica *replica;
    const struct paxos *paxos; // the replica's core, for the oracles
    struct flush flush;
    struct apply apply;
    struct retention retention;  // which checkpoints to keep
    struct catchup_tasks *tasks; // tasks of the catch-up thread
    bool catchup_busy;           // an event for that thread is scheduled
    paxos_slot renewed;          // an intact checkpoint must cover this slot; 0: none
    paxos_slot installed_slot;   // the last installed checkpoint; the log starts after it
    uint64_t timer;              // number of the valid tick event
    uint64_t timer_at_ns;        // its due time, on the node's clock
    struct room room;            // as of the last check
    struct pace pace;
    uint64_t handed[NODES_MAX]; // control and bulk bytes sent to each node
    uint64_t tick_ns;           // time of the last periodic work, on the node's clock
    bool iteration_scheduled;
    struct paxos_status status; // status after the last step
    paxos_slot candidate_last;  // end of its log before it became leader

    // Its clock: local = local_base + (now - real_base) * rate / 2^20.
    uint64_t rate;
    uint64_t real_base_ns;
    uint64_t local_base_ns;
    int64_t wall_offset_ms;
    uint64_t paused_until_ns;
    uint64_t stuck_until_ns;       // its disk hangs until then
    uint64_t apply_stuck_until_ns; // its apply thread hangs until then
};

void nodes_make(struct world *world);
void nodes_free(struct world *world);

// Starts the process: recovery from the disk, then the driver. Fails the run if recovery fails and
// no injected fault explains that.
void node_start(struct node *node);
// Kills the process. The machine keeps running, so the page cache survives.
void node_kill(struct node *node);
// Shuts the node down in order: it drains its requests, ends a little later, and is restarted.
void node_stop(struct node *node);
// Cuts the machine's power. Any part of the unsynced data may be lost.
void node_power_loss(struct node *node);
// Ends the process after a fatal error, such as a disk failure, and schedules its restart.
void node_fatal(struct node *node, enum error error);
void node_restart_later(struct node *node, uint64_t delay_ns);

struct replica_time node_time(const struct node *node);
// Returns the real time until the node's clock shows `local_ns`.
uint64_t node_real_delay_ns(const struct node *node, uint64_t local_ns);
// Returns how far the node's clock advances in `real_ns`.
uint64_t node_local_span_ns(const struct node *node, uint64_t real_ns);
// Suspends the process until `until_ns`.
void node_pause(struct node *node, uint64_t until_ns);
void node_resume(struct node *node);
// Schedules an iteration of the core loop.
void node_wake(struct node *node);
// Call after the driver may have stepped the core: sets the timer, and runs the oracles on what
// changed.
void node_stepped(struct node *node);
// Returns a node that still acts as leader although another leads in a higher ballot, or NULL.
struct node *node_deposed(struct world *world);

void node_on_iteration(struct world *world, struct event *event);
void node_on_tick(struct world *world, struct event *event);
void node_on_peer_down(struct world *world, struct event *event);
void node_on_peer_up(struct world *world, struct event *event);
void node_on_stop(struct world *world, struct event *event);
void node_on_start(struct world *world, struct event *event);

// ---- flush.c: the journal thread ---------------------------------------------------------------
void flush_persist(struct node *node, const struct paxos_output *output);
// Ends a hang of the disk.
void flush_unstick(struct node *node);
// Call when the process ends. Writes a random part of the group in flight, and drops the rest.
void flush_abandon(struct node *node);
void flush_on_end(struct world *world, struct event *event);
void flush_on_persisted(struct world *world, struct event *event);

// ---- apply.c: the apply thread -----------------------------------------------------------------
void apply_entry(struct node *node, const struct entry *entry);
void apply_install(struct node *node, paxos_slot slot);
void apply_abandon(struct node *node);
void apply_unstick(struct node *node);
void apply_on_run(struct world *world, struct event *event);
void apply_on_applied(struct world *world, struct event *event);

// ---- bulk.c: the maintenance thread ------------------------------------------------------------
void bulk_start(struct node *node);
// Makes the most advanced node send decided entries to `node` without a request. That must be safe
// at any time: late, twice, or during an election.
void bulk_force_catch_up(struct node *node);
void bulk_on_check(struct world *world, struct event *event);
// Call after this checkpoint has replaced the state.
enum error bulk_installed(struct node *node, const struct checkpoint_info *info);

// ---- catchup.c: the catch-up thread ------------------------------------------------------------
void catchup_thread_start(struct node *node);
void catchup_thread_stop(struct node *node);
void catchup_lagging(struct node *node, uint16_t to, paxos_slot from);
// The same, but sends a whole piece even if the peer was sent it before.
void catchup_force(struct node *node, uint16_t to, paxos_slot from);
// Handles a frame of a checkpoint transfer.
void catchup_receive(struct node *node, uint16_t from, const void *data, size_t length);
void catchup_tick(struct node *node);
void catchup_on_task(struct world *world, struct event *event);
void catchup_on_install(struct world *world, struct event *event);
