// SPDX-License-Identifier: Apache-2.0
// The queue can be short, because dropped tasks are requested again.
//
// A peer that catches up costs disk time, and CPU time in the core loop, which sends the data. So
// sending is paced: the peer still gains on a growing journal, and this node's clients hardly
// notice.
#include "server/catchup/catchup_tasks.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"
#include "server/replication/forward.h"

enum {
    WAITING_MAX = 64,
    PACE_BYTES_PER_MS = 64 << 10, // about 64 MB/s, on top of twice the journal's growth rate
    GROWTH_MS = 500,              // interval for measuring that rate
};

// How fast the journal grows.
struct growth {
    uint64_t since_ns;
    uint64_t bytes; // bytes appended up to `since_ns`
    uint64_t bytes_per_ms;
};

struct catchup_tasks {
    struct fifo waiting;
    size_t count;
    bool ticking; // a TICK is queued
    bool offered; // an offer of a checkpoint is queued
    struct transfer *transfer;
    struct journal *journal;
    struct growth growth;
};

struct catchup_tasks *catchup_tasks_new(const struct transfer_settings *settings,
                                        const struct transfer_ports *ports)
{
    struct catchup_tasks *tasks = memory_zalloc(sizeof *tasks);

    tasks->transfer = transfer_new(settings, ports);
    tasks->journal = settings->journal;
    return tasks;
}

void catchup_tasks_free(struct catchup_tasks *tasks)
{
    struct catchup_task *task;

    if (tasks == NULL)
        return;
    while ((task = catchup_tasks_next(tasks)) != NULL)
        free(task);
    transfer_free(tasks->transfer);
    free(tasks);
}

// Overwrites the queued LAGGING for the same peer. Returns whether there is one.
static bool update_lagging(struct catchup_tasks *tasks, const struct catchup_task *task)
{
    for (struct fifo_link *link = tasks->waiting.head; link != NULL; link = link->next) {
        struct catchup_task *queued = CONTAINER_OF(link, struct catchup_task, link);
        if (queued->kind != CATCHUP_LAGGING || queued->node != task->node)
            continue;
        struct fifo_link place = *link;
        *queued = *task;
        queued->link = place;
        return true;
    }
    return false;
}

static bool is_offer(const struct catchup_task *task, const uint8_t *frame)
{
    return task->kind == CATCHUP_RECEIVE && task->length > 0 && frame[0] == FRAME_OFFER;
}

// Marks the task as queued. Returns false if an equivalent task is queued already.
static bool claim(struct catchup_tasks *tasks, const struct catchup_task *task, const void *data)
{
    bool waits = tasks->ticking;

    switch (task->kind) {
    case CATCHUP_LAGGING:
        return task->bulk.connection != 0 && !update_lagging(tasks, task);
    case CATCHUP_TICK:
        tasks->ticking = true;
        return !waits;
    case CATCHUP_RECEIVE:
        waits = is_offer(task, data) && tasks->offered;
        tasks->offered = tasks->offered || is_offer(task, data);
        return !waits;
    }
    UNREACHABLE();
}

bool catchup_tasks_add(struct catchup_tasks *tasks, const struct catchup_task *task,
                       const void *data)
{
    if (tasks->count >= WAITING_MAX || !claim(tasks, task, data))
        return false;
    struct catchup_task *added = memory_alloc(sizeof *added + task->length);
    *added = *task;
    if (task->length > 0)
        memcpy(added->data, data, task->length);
    tasks->count++;
    fifo_push(&tasks->waiting, &added->link);
    return true;
}

struct catchup_task *catchup_tasks_next(struct catchup_tasks *tasks)
{
    if (fifo_empty(&tasks->waiting))
        return NULL;
    struct catchup_task *task = CONTAINER_OF(fifo_pop(&tasks->waiting), struct catchup_task, link);
    if (task->kind == CATCHUP_TICK)
        tasks->ticking = false;
    if (is_offer(task, task->data))
        tasks->offered = false;
    tasks->count--;
    return task;
}

static enum error carry_out(struct transfer *transfer, const struct catchup_task *task,
                            uint64_t now_ns)
{
    switch (task->kind) {
    case CATCHUP_LAGGING:
        transfer_note_link(transfer, task->node, task->bulk, now_ns);
        transfer_lagging(transfer, task->node, task->from, task->ballot, task->executed);
        return ERROR_OK;
    case CATCHUP_RECEIVE:
        transfer_note_link(transfer, task->node, task->bulk, now_ns);
        return transfer_receive(transfer, task->node, task->data, task->length, task->executed,
                                now_ns);
    case CATCHUP_TICK:
        return transfer_tick(transfer, now_ns);
    }
    UNREACHABLE();
}

static void measure_growth(struct catchup_tasks *tasks, uint64_t now_ns)
{
    struct growth *growth = &tasks->growth;
    struct journal_statistics statistics;
    uint64_t passed_ms = (now_ns - growth->since_ns) / 1000000;

    if (passed_ms < GROWTH_MS)
        return;
    journal_statistics(tasks->journal, &statistics);
    growth->bytes_per_ms = (statistics.appended_bytes - growth->bytes) / passed_ms;
    growth->bytes = statistics.appended_bytes;
    growth->since_ns = now_ns;
}

// Returns how long to pause after sending `bytes`.
static uint64_t rest_ns_for(const struct catchup_tasks *tasks, uint64_t bytes)
{
    uint64_t bytes_per_ms = PACE_BYTES_PER_MS + 2 * tasks->growth.bytes_per_ms;

    return bytes < PACE_BYTES_PER_MS ? 0 : bytes * 1000000 / bytes_per_ms;
}

enum error catchup_tasks_run(struct catchup_tasks *tasks, struct catchup_task *task,
                             uint64_t now_ns, uint64_t *rest_ns)
{
    uint64_t sent = transfer_sent_bytes(tasks->transfer);
    enum error error = carry_out(tasks->transfer, task, now_ns);

    free(task);
    measure_growth(tasks, now_ns);
    *rest_ns = rest_ns_for(tasks, transfer_sent_bytes(tasks->transfer) - sent);
    return error;
}
