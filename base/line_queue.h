// SPDX-License-Identifier: Apache-2.0
// Queues lines for an output that may block: a terminal, a pipe, a disk. Callers never wait for the
// output. Lines that do not fit into the queue are dropped and counted.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct line_queue;

// The output. Only the queue's thread calls these functions.
struct line_sink {
    void *context;
    // Writes lines, each with its newline. Returns how many could not be written.
    uint64_t (*write)(void *context, const char *lines, size_t length);
    // Writes a line that reports how many lines were lost at this point. Returns false if that
    // fails too; the loss is then reported later.
    bool (*report_lost)(void *context, uint64_t lost);
};

// Starts the writer thread, named `name`, with a queue of `room` bytes. Both last until the process
// ends. Call it with signals blocked. Returns NULL if memory or the thread is not available.
struct line_queue *line_queue_start(const char *name, size_t room, const struct line_sink *sink);
// Queues a copy of a line, which must end with a newline. Thread: any.
void line_queue_put(struct line_queue *queue, const char *line, size_t length);
// Waits up to 500 ms until all lines are written. Call it before the process ends. Thread: any.
void line_queue_drain(struct line_queue *queue);
// Returns the number of lines lost so far. Thread: any.
uint64_t line_queue_lost(const struct line_queue *queue);
