// SPDX-License-Identifier: Apache-2.0
// The logic of the catch-up thread: its queue of tasks, and the pause after each task. It contains
// no thread, so the simulator can run it too.
//
// Sending is limited to about 64 MB/s plus twice the rate at which the journal grows. The peer then
// catches up, and clients hardly notice. For saturated links see server/replication/bulk/pace.h.
#pragma once

#include "base/fifo.h"
#include "server/catchup/transfer.h"

struct catchup_tasks;

enum catchup_task_kind {
    CATCHUP_LAGGING, // calls transfer_lagging
    CATCHUP_RECEIVE, // calls transfer_receive
    CATCHUP_TICK     // calls transfer_tick
};

struct catchup_task {
    struct fifo_link link;
    enum catchup_task_kind kind;
    uint16_t node;         // LAGGING, RECEIVE
    struct bulk_link bulk; // LAGGING, RECEIVE: the connection to `node`
    paxos_slot from;       // LAGGING
    struct ballot ballot;  // LAGGING
    paxos_slot executed;   // LAGGING, RECEIVE
    size_t length;         // RECEIVE: length of the frame in `data`
    uint8_t data[];
};

struct catchup_tasks *catchup_tasks_new(const struct transfer_settings *settings,
                                        const struct transfer_ports *ports);
void catchup_tasks_free(struct catchup_tasks *tasks);

// ---- The queue. With threads, the caller protects these two functions with a lock ---------------

// Queues a copy of the task and its frame. Returns false and drops it if the queue is full or an
// equivalent task is queued. A dropped task is requested again later. Duplicates are dropped for
// these reasons:
// - LAGGING for the same peer: each reply makes the peer ask again, so each duplicate would start
//   another cycle of requests. The queued task takes the newer content. LAGGING for a peer without
//   a connection is dropped too.
// - TICK: ticks keep arriving while the disk is slow.
// - An offer of a checkpoint, from any peer: requested ranges would arrive too late if they were
//   queued after many offers.
bool catchup_tasks_add(struct catchup_tasks *tasks, const struct catchup_task *task,
                       const void *data);
// Removes and returns the oldest task, for catchup_tasks_run. Returns NULL if the queue is empty.
struct catchup_task *catchup_tasks_next(struct catchup_tasks *tasks);

// ---- Running tasks, one at a time ---------------------------------------------------------------

// Runs and frees the task. Sets `*rest_ns` to the time to pause before the next one. Errors: only
// fatal ones.
enum error catchup_tasks_run(struct catchup_tasks *tasks, struct catchup_task *task,
                             uint64_t now_ns, uint64_t *rest_ns);
