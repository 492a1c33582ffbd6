// SPDX-License-Identifier: Apache-2.0
// Linearizable reads on their way: not asked yet, asked of the leader, or waiting until the slot that the
// leader named is executed here.
//
// One question serves all that wait when it is asked, and its answer all that were asked with it or with an
// earlier one. So a question may be repeated whenever its answer may be lost: an answer that was only late
// still counts.
#pragma once

#include "paxos/paxos.h"
#include "server/replication/replica.h"

struct read_queue {
    struct fifo fresh;
    struct fifo asked; // by number
    struct fifo ready;
    uint64_t number; // of the newest question, while its answer is awaited; 0: none is
    uint64_t asked_ns;
};

void read_queue_add(struct read_queue *queue, struct read_wait *read);
// Whether there is something to ask, and no answer awaited.
bool read_queue_wants(const struct read_queue *queue);
// All that wait were asked with this number; 0: there was nobody to ask.
void read_queue_asked(struct read_queue *queue, uint64_t number, uint64_t now_ns);
// Takes the core's answers.
void read_queue_answer(struct read_queue *queue, const struct paxos_output *output);
// Completes what is executed up to this slot.
void read_queue_complete(struct read_queue *queue, paxos_slot applied);
// The answer may be lost: what waits is to be asked again.
void read_queue_ask_again(struct read_queue *queue);
// Completes what has waited too long.
void read_queue_expire(struct read_queue *queue, uint64_t now_ns);
// Completes everything with DRAINING.
void read_queue_end(struct read_queue *queue);
