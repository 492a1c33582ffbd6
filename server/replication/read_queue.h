// SPDX-License-Identifier: Apache-2.0
// Linearizable reads in progress. A read is `fresh` until the leader is asked, `asked` until the
// leader names a slot, and then `ready` until this node has executed that slot.
//
// One numbered request to the leader covers all reads that wait at that time, and its answer also
// covers those of earlier requests. So a request may be repeated whenever its answer may be lost: a
// late answer still counts.
#pragma once

#include "paxos/paxos.h"
#include "server/replication/replica.h"

struct read_queue {
    struct fifo fresh;
    struct fifo asked; // ordered by request number
    struct fifo ready;
    uint64_t number; // of the newest request, while its answer is awaited; otherwise 0
    uint64_t asked_ns;
};

void read_queue_add(struct read_queue *queue, struct read_wait *read);
// Returns whether the leader should be asked: reads need an answer, and none is awaited.
bool read_queue_needs_request(const struct read_queue *queue);
// Records that request `number` covers all waiting reads; 0: there was no leader to ask.
void read_queue_asked(struct read_queue *queue, uint64_t number, uint64_t now_ns);
// Processes the answers to reads in the core's output.
void read_queue_answer(struct read_queue *queue, const struct paxos_output *output);
// Completes the ready reads whose slot is at most `applied`.
void read_queue_complete(struct read_queue *queue, paxos_slot applied);
// Stops waiting for an answer that may be lost, so that the leader is asked again.
void read_queue_ask_again(struct read_queue *queue);
// Completes the reads whose deadline has passed with NO_LEADER. If there is a leader and only
// execution is missing, the error is BEHIND.
void read_queue_expire(struct read_queue *queue, uint64_t now_ns, bool has_leader);
// Completes all reads with DRAINING.
void read_queue_end(struct read_queue *queue);
