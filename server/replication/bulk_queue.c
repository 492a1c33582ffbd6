// SPDX-License-Identifier: Apache-2.0
// Weighted fair queueing. A lane's turn comes when `served` would cover its first command, if all
// lanes were served byte by byte at the same time. It comes no later than after one command of each
// other lane of its client, or a long command would time out beside many shorter ones.
#include "server/replication/bulk_queue.h"

#include <stdlib.h>

#include "base/memory.h"

enum { HEAVY_BYTES = 256 << 10 }; // what a heavy command counts as, besides its size

struct lane {
    struct deadline turn;  // in the unit of `served`, not a time
    struct fifo_link link; // used by take_lanes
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
    return submission->command->length + (submission->heavy ? HEAVY_BYTES : 0);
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
    queue->bytes += submission->command->length;
    if (submission->connection == 0) {
        queue->refusable_count++;
        queue->refusable_bytes += submission->command->length;
    }
}

static void count_out(struct bulk_queue *queue, const struct submission *submission)
{
    queue->count--;
    queue->bytes -= submission->command->length;
    if (submission->connection == 0) {
        queue->refusable_count--;
        queue->refusable_bytes -= submission->command->length;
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

// Estimates what pipelines send before this lane's turn: no more than all shares get until then,
// and no more than they hold.
static uint64_t pipelined_before(const struct bulk_queue *queue, const struct lane *lane)
{
    uint64_t turn = lane->turn.at_ns;
    uint64_t shared = turn > queue->served ? (turn - queue->served) * queue->shares : 0;
    uint64_t held = queue->bytes - queue->refusable_bytes;

    return shared < held ? shared : held;
}

// Takes the lanes out of the heap, and returns them in the order of their turns.
static struct fifo take_lanes(struct bulk_queue *queue)
{
    struct fifo lanes = {0};
    struct deadline *turn;

    while ((turn = deadlines_first(&queue->lanes)) != NULL) {
        deadlines_remove(&queue->lanes, turn);
        fifo_push(&lanes, &lane_of(turn)->link);
    }
    return lanes;
}

static void put_back(struct bulk_queue *queue, struct lane *lane)
{
    if (fifo_empty(&lane->submissions))
        close_lane(queue, lane);
    else
        deadlines_add(&queue->lanes, &lane->turn);
}

void bulk_queue_take_late(struct bulk_queue *queue, uint64_t until_ns, uint64_t bytes_per_ms,
                          struct fifo *taken)
{
    struct fifo lanes = take_lanes(queue);
    struct fifo_link *link;
    uint64_t single = 0; // bytes of the lanes so far that stay, and are no pipelines

    while ((link = fifo_pop(&lanes)) != NULL) {
        struct lane *lane = CONTAINER_OF(link, struct lane, link);
        struct submission *first = submission_of(lane->submissions.head);
        uint64_t bytes = single + pipelined_before(queue, lane) + first->command->length;
        uint64_t wait_ns = bytes_per_ms != 0 ? bytes / bytes_per_ms * 1000000 : 0;
        if (lane->connection == 0 && first->deadline_ns <= until_ns + wait_ns) {
            count_out(queue, first);
            fifo_append(taken, &lane->submissions);
        } else if (lane->connection == 0) {
            single += first->command->length;
        }
        put_back(queue, lane);
    }
}

void bulk_queue_take_if(struct bulk_queue *queue, submission_test test, struct fifo *taken)
{
    struct fifo lanes = take_lanes(queue);
    struct fifo_link *link;

    while ((link = fifo_pop(&lanes)) != NULL) {
        struct lane *lane = CONTAINER_OF(link, struct lane, link);
        struct fifo all = fifo_take(&lane->submissions);
        while ((link = fifo_pop(&all)) != NULL) {
            bool takes = test(submission_of(link));
            if (takes)
                count_out(queue, submission_of(link));
            fifo_push(takes ? taken : &lane->submissions, link);
        }
        put_back(queue, lane);
    }
}
