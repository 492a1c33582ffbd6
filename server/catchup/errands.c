// SPDX-License-Identifier: Apache-2.0
// The queue can be short, because dropped tasks are requested again.
//
// A peer that catches up costs disk time, and CPU time in the core loop, which sends the data. So
// sending is paced: the peer still gains on a growing journal, and this node's clients hardly
// notice.
#include "server/catchup/errands.h"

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

struct errands {
    struct fifo waiting;
    size_t count;
    bool ticking;                      // a TICK is queued
    bool offered;                      // an offer of a checkpoint is queued
    uint16_t lagging[PAXOS_NODES_MAX]; // peers with a queued LAGGING; 0: unused
    struct transfer *transfer;
    struct journal *journal;
    struct growth growth;
};

struct errands *errands_new(const struct transfer_settings *settings,
                            const struct transfer_ports *ports)
{
    struct errands *errands = memory_zalloc(sizeof *errands);

    errands->transfer = transfer_new(settings, ports);
    errands->journal = settings->journal;
    return errands;
}

void errands_free(struct errands *errands)
{
    struct errand *errand;

    if (errands == NULL)
        return;
    while ((errand = errands_next(errands)) != NULL)
        free(errand);
    transfer_free(errands->transfer);
    free(errands);
}

// Replaces the first `before` in `lagging` with `after`. Returns whether it found one.
static bool replace(struct errands *errands, uint16_t before, uint16_t after)
{
    bool found = false;

    for (size_t i = 0; i < PAXOS_NODES_MAX && !found; i++) {
        found = errands->lagging[i] == before;
        if (found)
            errands->lagging[i] = after;
    }
    return found;
}

static bool is_offer(const struct errand *errand, const uint8_t *frame)
{
    return errand->kind == ERRAND_RECEIVE && errand->length > 0 && frame[0] == FRAME_OFFER;
}

// Marks the task as queued. Returns false if an equivalent task is queued already.
static bool claim(struct errands *errands, const struct errand *errand, const void *data)
{
    bool waits = errands->ticking;

    switch (errand->kind) {
    case ERRAND_LAGGING:
        return !replace(errands, errand->node, errand->node) && replace(errands, 0, errand->node);
    case ERRAND_TICK:
        errands->ticking = true;
        return !waits;
    case ERRAND_RECEIVE:
        waits = is_offer(errand, data) && errands->offered;
        errands->offered = errands->offered || is_offer(errand, data);
        return !waits;
    }
    UNREACHABLE();
}

bool errands_add(struct errands *errands, const struct errand *errand, const void *data)
{
    if (errands->count >= WAITING_MAX || !claim(errands, errand, data))
        return false;
    struct errand *added = memory_alloc(sizeof *added + errand->length);
    *added = *errand;
    if (errand->length > 0)
        memcpy(added->data, data, errand->length);
    errands->count++;
    fifo_push(&errands->waiting, &added->link);
    return true;
}

struct errand *errands_next(struct errands *errands)
{
    if (fifo_empty(&errands->waiting))
        return NULL;
    struct errand *errand = CONTAINER_OF(fifo_pop(&errands->waiting), struct errand, link);
    if (errand->kind == ERRAND_LAGGING)
        replace(errands, errand->node, 0);
    if (errand->kind == ERRAND_TICK)
        errands->ticking = false;
    if (is_offer(errand, errand->data))
        errands->offered = false;
    errands->count--;
    return errand;
}

static enum error carry_out(struct transfer *transfer, const struct errand *errand, uint64_t now_ns)
{
    switch (errand->kind) {
    case ERRAND_LAGGING:
        transfer_lagging(transfer, errand->node, errand->from, errand->ballot, errand->executed);
        return ERROR_OK;
    case ERRAND_RECEIVE:
        return transfer_receive(transfer, errand->node, errand->data, errand->length,
                                errand->executed, now_ns);
    case ERRAND_TICK:
        return transfer_tick(transfer, now_ns);
    }
    UNREACHABLE();
}

static void measure_growth(struct errands *errands, uint64_t now_ns)
{
    struct growth *growth = &errands->growth;
    struct journal_statistics statistics;
    uint64_t passed_ms = (now_ns - growth->since_ns) / 1000000;

    if (passed_ms < GROWTH_MS)
        return;
    journal_statistics(errands->journal, &statistics);
    growth->bytes_per_ms = (statistics.appended_bytes - growth->bytes) / passed_ms;
    growth->bytes = statistics.appended_bytes;
    growth->since_ns = now_ns;
}

// Returns how long to pause after sending `bytes`.
static uint64_t rest_ns_for(const struct errands *errands, uint64_t bytes)
{
    uint64_t bytes_per_ms = PACE_BYTES_PER_MS + 2 * errands->growth.bytes_per_ms;

    return bytes < PACE_BYTES_PER_MS ? 0 : bytes * 1000000 / bytes_per_ms;
}

enum error errands_run(struct errands *errands, struct errand *errand, uint64_t now_ns,
                       uint64_t *rest_ns)
{
    uint64_t sent = transfer_sent_bytes(errands->transfer);
    enum error error = carry_out(errands->transfer, errand, now_ns);

    free(errand);
    measure_growth(errands, now_ns);
    *rest_ns = rest_ns_for(errands, transfer_sent_bytes(errands->transfer) - sent);
    return error;
}
