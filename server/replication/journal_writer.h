// SPDX-License-Identifier: Apache-2.0
// The journal thread. It writes one flush group at a time; records that are queued during a flush
// go into the next group.
#pragma once

#include "base/metrics.h"
#include "server/replication/core_loop.h"
#include "storage/durable/journal.h"

struct journal_writer;

// Starts the thread, which reports durable records to the loop and adds the duration of each flush
// to both metrics. The arguments must outlive it. A failed write ends the process (exit status 71).
struct journal_writer *journal_writer_start(struct journal *journal, struct core_loop *loop,
                                            struct histogram *flush, struct summary *flush_us);
// Queues the records of the output. Thread: the core loop.
void journal_writer_persist(struct journal_writer *writer, const struct paxos_output *output);
// Flushes the queued records, ends the thread and frees the writer. NULL is allowed.
void journal_writer_stop(struct journal_writer *writer);
