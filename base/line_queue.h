// SPDX-License-Identifier: Apache-2.0
// Lines on their way to somebody who may stand still: a terminal, a pipe, a disk. Whoever has a line never waits for him. What
// does not fit meanwhile is lost and counted.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct line_queue;

// Called by the thread of the queue alone.
struct line_sink {
    void *context;
    // Writes lines, each with its newline. Returns how many could not be written.
    uint64_t (*write)(void *context, const char *lines, size_t length);
    // Writes a line that says how many were lost here. False: that could not be written either, and is told later.
    bool (*tell_lost)(void *context, uint64_t lost);
};

// Starts the thread that writes, with room for so many bytes. Both stay until the process ends. Signals should be blocked.
// `name`: of the thread. Returns NULL if there is no memory or no thread for it.
struct line_queue *line_queue_start(const char *name, size_t room, const struct line_sink *sink);
// Takes a line that ends with a newline. Thread: any.
void line_queue_put(struct line_queue *queue, const char *line, size_t length);
// Waits until everything is written, but not for long: to be called before the process ends. Thread: any.
void line_queue_drain(struct line_queue *queue);
// Lines that were lost so far. Thread: any.
uint64_t line_queue_lost(const struct line_queue *queue);
