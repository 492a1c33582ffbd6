// SPDX-License-Identifier: Apache-2.0
// The journal thread: one flush group in flight, everything queued meanwhile rides in the next.
#pragma once

#include "base/metrics.h"
#include "server/replication/core_loop.h"
#include "storage/durable/journal.h"

struct journal_writer;

// Starts the thread, which tells the loop what is durable and adds the duration of each flush to
// both metrics. The arguments must outlive it. A failed write ends the process (exit status 71).
struct journal_writer *journal_writer_start(struct journal *journal, struct core_loop *loop,
                                            struct histogram *flush, struct summary *flush_us);
// Queues the records of the output. Thread: the core loop.
void journal_writer_persist(struct journal_writer *writer, const struct paxos_output *output);
// Flushes what is queued, ends the thread and frees. NULL is allowed.
void journal_writer_stop(struct journal_writer *writer);
