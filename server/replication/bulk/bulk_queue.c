// SPDX-License-Identifier: Apache-2.0
// Weighted fair queueing. A lane's turn comes when `served` would cover its first command, if all
// lanes were served byte by byte at the same time. It comes no later than after one command of each
// other lane of its client, or a long command would time out beside many shorter ones.
#include "server/replication/bulk/bulk_queue.h"

#include <stdlib.h>

#include "base/memory.h"

enum { HEAVY_BYTES = 256 << 10 }; // what a heavy command counts as, besides its size

struct lane {
    struct deadline turn;  // in the unit of `served`, not a time
    struct fifo_link link; // used by bulk_queue_take_if
    struct fifo submissions;
    uint64_t connection;
    uint64_t cost; // its part of `round_of`
    size_t share;
};

static struct lane *lane_of(struct deadline *turn)
{
    return CONTAINER_OF(turn, struct lane, turn);
}

static struct submission *submission_of(struct fifo_link *link)
{
    return CONTAINER_OF(link, struct submission, link);
}

static uint64_t cost_of(const struct submission *submission)
{
    return submission_bytes(submission) + (submission->heavy ? HEAVY_BYTES : 0);
}

void bulk_queue_deinit(struct bulk_queue *queue)
{
    deadlines_deinit(&queue->lanes);
    map_deinit(&queue->connections);
}

static struct lane *find_lane(const struct bulk_queue *queue, uint64_t connection)
{
    return connection != 0 ? map_get(&queue->connections, connection) : NULL;
}

bool bulk_queue_has_earlier(const struct bulk_queue *queue, const struct submission *submission)
{
    return find_lane(queue, submission->connection) != NULL;
}

static void schedule(struct bulk_queue *queue, struct lane *lane)
{
    uint64_t *round = &queue->round_of[lane->share];

    *round -= lane->cost;
    lane->cost = cost_of(submission_of(lane->submissions.head));
    *round += lane->cost;
    uint64_t shared = lane->cost * queue->lanes_of[lane->share];
    lane->turn.at_ns = queue->served + (shared < *round ? shared : *round);
    deadlines_add(&queue->lanes, &lane->turn);
}

static void open_lane(struct bulk_queue *queue, struct submission *first)
{
    struct lane *lane = memory_zalloc(sizeof *lane);

    lane->connection = first->connection;
    lane->share = first->client % BULK_SHARES;
    queue->shares += queue->lanes_of[lane->share]++ == 0;
    if (lane->connection != 0)
        map_put(&queue->connections, lane->connection, lane);
    fifo_push(&lane->submissions, &first->link);
    schedule(queue, lane);
}

static void close_lane(struct bulk_queue *queue, struct lane *lane)
{
    deadlines_remove(&queue->lanes, &lane->turn);
    queue->round_of[lane->share] -= lane->cost;
    queue->shares -= --queue->lanes_of[lane->share] == 0;
    if (lane->connection != 0)
        map_remove(&queue->connections, lane->connection);
    free(lane);
}

void bulk_queue_add(struct bulk_queue *queue, struct submission *submission)
{
    struct lane *lane = find_lane(queue, submission->connection);

    if (lane != NULL)
        fifo_push(&lane->submissions, &submission->link);
    else
        open_lane(queue, submission);
    queue->count++;
    queue->bytes += submission_bytes(submission);
    if (submission->connection == 0) {
        queue->refusable_count++;
        queue->refusable_bytes += submission_held_bytes(submission);
    }
}

static void count_out(struct bulk_queue *queue, const struct submission *submission)
{
    queue->count--;
    queue->bytes -= submission_bytes(submission);
    if (submission->connection == 0) {
        queue->refusable_count--;
        queue->refusable_bytes -= submission_held_bytes(submission);
    }
}

struct submission *bulk_queue_first(const struct bulk_queue *queue)
{
    struct deadline *turn = deadlines_first(&queue->lanes);

    return turn != NULL ? submission_of(lane_of(turn)->submissions.head) : NULL;
}

void bulk_queue_pop(struct bulk_queue *queue)
{
    struct lane *lane = lane_of(deadlines_first(&queue->lanes));
    const struct submission *submission = submission_of(fifo_pop(&lane->submissions));

    count_out(queue, submission);
    queue->served += 1 + cost_of(submission) / queue->shares;
    if (fifo_empty(&lane->submissions)) {
        close_lane(queue, lane);
        return;
    }
    deadlines_remove(&queue->lanes, &lane->turn);
    schedule(queue, lane);
}

static void take_from(struct bulk_queue *queue, struct lane *lane, submission_test test,
                      uint64_t now_ns, struct fifo *taken)
{
    struct fifo all = fifo_take(&lane->submissions);
    struct fifo_link *link;

    while ((link = fifo_pop(&all)) != NULL) {
        bool takes = test(submission_of(link), now_ns);
        if (takes)
            count_out(queue, submission_of(link));
        fifo_push(takes ? taken : &lane->submissions, link);
    }
    if (fifo_empty(&lane->submissions))
        close_lane(queue, lane);
}

// Collects the lanes first, because closing one reorders the heap.
void bulk_queue_take_if(struct bulk_queue *queue, submission_test of_first, submission_test test,
                        uint64_t now_ns, struct fifo *taken)
{
    struct fifo lanes = {0};
    struct fifo_link *link;

    for (size_t i = 0; i < queue->lanes.count; i++) {
        struct lane *lane = lane_of(queue->lanes.items[i]);
        if (of_first == NULL || of_first(submission_of(lane->submissions.head), now_ns))
            fifo_push(&lanes, &lane->link);
    }
    while ((link = fifo_pop(&lanes)) != NULL)
        take_from(queue, CONTAINER_OF(link, struct lane, link), test, now_ns, taken);
}
