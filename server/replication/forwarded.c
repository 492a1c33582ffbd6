// SPDX-License-Identifier: Apache-2.0
// A plain bounded queue, which keeps each node's commands in the order of its frames.
//
// A command counts as a duplicate only if it is in its node's run, which has no gaps. Execution
// skips commands after a gap. The node then resends from before the run, which starts a new run.
#include "server/replication/forwarded.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"
#include "storage/command/command.h"

enum {
    BATCHES_MAX = 256,
    // More than all other nodes have in flight: see server/replication/in_flight.c.
    BYTES_MAX = 80 << 20,
};

struct batch {
    struct fifo_link link;
    struct buffer parts;
    size_t commands;
};

static void free_batch(struct batch *batch)
{
    buffer_deinit(&batch->parts);
    free(batch);
}

void forwarded_begin(struct forwarded *forwarded, struct ballot ballot)
{
    if (ballot_compare(forwarded->ballot, ballot) == 0)
        return;
    forwarded_drop(forwarded);
    *forwarded = (struct forwarded){.ballot = ballot};
}

// Members come and go, and a ballot may last for months. So if the table is full, another node's
// run is forgotten. That node's duplicates are then proposed again, and execution skips them.
static struct forwarded_run *run_of(struct forwarded *forwarded, uint16_t node)
{
    size_t at = 0;

    while (at < PAXOS_NODES_MAX && forwarded->runs[at].node != node &&
           forwarded->runs[at].node != 0)
        at++;
    if (at == PAXOS_NODES_MAX) {
        at = node % PAXOS_NODES_MAX;
        forwarded->runs[at] = (struct forwarded_run){0};
    }
    forwarded->runs[at].node = node;
    return &forwarded->runs[at];
}

// Returns how many commands at the front of `part` are duplicates, and adds the rest to the run.
static uint32_t take_known(struct forwarded *forwarded, const struct batch_part *part)
{
    const struct origin *origin = &part->origin;
    struct forwarded_run *run = run_of(forwarded, origin->node);
    uint64_t end = origin->sequence + part->count;

    if (origin->boot != run->boot || origin->sequence < run->first ||
        origin->sequence > run->next) {
        run->boot = origin->boot;
        run->first = origin->sequence;
        run->next = end;
        return 0;
    }
    if (end <= run->next)
        return part->count;
    uint32_t known = (uint32_t)(run->next - origin->sequence);
    run->next = end;
    return known;
}

static void copy_new(struct forwarded *forwarded, struct batch_part *part, struct batch *into)
{
    uint32_t known = take_known(forwarded, part);
    struct origin origin = part->origin;
    const uint8_t *data;
    size_t length;

    if (known == part->count)
        return;
    origin.sequence += known;
    into->commands += part->count - known;
    batch_begin_part(&into->parts, &origin, part->count - known);
    for (uint32_t i = 0; batch_next_command(part, &data, &length) == ERROR_OK; i++) {
        if (i >= known)
            batch_add_command(&into->parts, data, length);
    }
}

void forwarded_add(struct forwarded *forwarded, const struct reader *batch, size_t longest)
{
    size_t length = reader_left(batch);
    struct batch_part part;
    struct reader parts;

    if (forwarded->count == BATCHES_MAX || forwarded->bytes + length > BYTES_MAX ||
        length > longest)
        return;
    enum error error = batch_open(batch->at, length, &parts);
    ASSERT(error == ERROR_OK);
    struct batch *kept = memory_zalloc(sizeof *kept);
    buffer_reserve(&kept->parts, length);
    while (batch_next_part(&parts, &part) == ERROR_OK)
        copy_new(forwarded, &part, kept);
    if (kept->parts.length == 0) {
        free_batch(kept);
        return;
    }
    fifo_push(&forwarded->batches, &kept->link);
    forwarded->count++;
    forwarded->commands += kept->commands;
    forwarded->bytes += kept->parts.length;
}

size_t forwarded_next(const struct forwarded *forwarded)
{
    if (fifo_empty(&forwarded->batches))
        return 0;
    return CONTAINER_OF(forwarded->batches.head, struct batch, link)->parts.length;
}

static struct batch *take(struct forwarded *forwarded)
{
    struct fifo_link *link = fifo_pop(&forwarded->batches);

    if (link == NULL)
        return NULL;
    struct batch *batch = CONTAINER_OF(link, struct batch, link);
    forwarded->count--;
    forwarded->commands -= batch->commands;
    forwarded->bytes -= batch->parts.length;
    return batch;
}

void forwarded_move(struct forwarded *forwarded, struct buffer *into, size_t most)
{
    while (forwarded_next(forwarded) > 0 && into->length + forwarded_next(forwarded) <= most) {
        struct batch *batch = take(forwarded);
        buffer_append(into, batch->parts.data, batch->parts.length);
        free_batch(batch);
    }
}

void forwarded_drop(struct forwarded *forwarded)
{
    struct batch *batch;

    while ((batch = take(forwarded)) != NULL)
        free_batch(batch);
}
