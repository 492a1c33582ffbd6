// SPDX-License-Identifier: Apache-2.0
// Two buffers: lines are appended to one while the thread writes the other. A failed ASSERT calls
// this file, so it uses neither ASSERT nor base/memory.h.
#include "base/line_queue.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/condition.h"

enum { DRAIN_MS = 500 };

struct lines {
    char *text;
    size_t length;
    uint64_t lost; // lines dropped after those in `text`
};

struct line_queue {
    const char *name;
    size_t room; // size of each buffer
    struct line_sink sink;
    // Protects the following members, except `written`, which only the thread uses.
    pthread_mutex_t lock;
    pthread_cond_t filled;
    pthread_cond_t idle;
    struct lines waiting;
    struct lines written;
    bool writing;
    atomic_uint_fast64_t lost;
    char buffers[];
};

// Waits for lines or a loss to report, then swaps the buffers. Requires the lock.
static void take(struct line_queue *queue)
{
    struct lines empty = {.text = queue->written.text};

    queue->writing = false;
    pthread_cond_broadcast(&queue->idle);
    while (queue->waiting.length == 0 && queue->waiting.lost == 0)
        pthread_cond_wait(&queue->filled, &queue->lock);
    queue->written = queue->waiting;
    queue->waiting = empty;
    queue->writing = true;
}

static void *run(void *argument)
{
    struct line_queue *queue = argument;
    const struct line_sink *sink = &queue->sink;
    uint64_t unreported = 0;

    pthread_setname_np(pthread_self(), queue->name);
    for (;;) {
        pthread_mutex_lock(&queue->lock);
        take(queue);
        pthread_mutex_unlock(&queue->lock);
        uint64_t failed = sink->write(sink->context, queue->written.text, queue->written.length);
        atomic_fetch_add(&queue->lost, failed);
        unreported += failed + queue->written.lost;
        if (unreported > 0 && sink->report_lost(sink->context, unreported))
            unreported = 0;
    }
    return NULL;
}

struct line_queue *line_queue_start(const char *name, size_t room, const struct line_sink *sink)
{
    struct line_queue *queue = malloc(sizeof *queue + 2 * room);
    pthread_t thread;

    if (queue == NULL)
        return NULL;
    *queue = (struct line_queue){.name = name, .room = room, .sink = *sink};
    queue->waiting.text = queue->buffers;
    queue->written.text = queue->buffers + room;
    pthread_mutex_init(&queue->lock, NULL);
    pthread_cond_init(&queue->filled, NULL);
    condition_init(&queue->idle);
    if (pthread_create(&thread, NULL, run, queue) != 0) {
        free(queue);
        return NULL;
    }
    pthread_detach(thread);
    return queue;
}

void line_queue_put(struct line_queue *queue, const char *line, size_t length)
{
    struct lines *waiting = &queue->waiting;

    pthread_mutex_lock(&queue->lock);
    // After one line is dropped, drop all others until the thread takes this buffer. The loss is
    // then reported at the right position.
    if (waiting->lost == 0 && length <= queue->room - waiting->length) {
        memcpy(waiting->text + waiting->length, line, length);
        waiting->length += length;
    } else {
        waiting->lost++;
        atomic_fetch_add(&queue->lost, 1);
    }
    pthread_cond_signal(&queue->filled);
    pthread_mutex_unlock(&queue->lock);
}

void line_queue_drain(struct line_queue *queue)
{
    struct timespec until = condition_after(DRAIN_MS * 1000000ull);
    int waited = 0;

    pthread_mutex_lock(&queue->lock);
    while (waited == 0 && (queue->writing || queue->waiting.length > 0))
        waited = pthread_cond_timedwait(&queue->idle, &queue->lock, &until);
    pthread_mutex_unlock(&queue->lock);
}

uint64_t line_queue_lost(const struct line_queue *queue)
{
    return atomic_load(&queue->lost);
}
