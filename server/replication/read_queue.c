// SPDX-License-Identifier: Apache-2.0
// A read keeps the number of the first request that was sent after it arrived.
#include "server/replication/read_queue.h"

#include "base/assert.h"

static struct read_wait *read_of(struct fifo_link *link)
{
    return CONTAINER_OF(link, struct read_wait, link);
}

void read_queue_add(struct read_queue *queue, struct read_wait *read)
{
    fifo_push(&queue->fresh, &read->link);
}

bool read_queue_needs_request(const struct read_queue *queue)
{
    return queue->number == 0 && !(fifo_empty(&queue->fresh) && fifo_empty(&queue->asked));
}

void read_queue_asked(struct read_queue *queue, uint64_t number, uint64_t now_ns)
{
    struct fifo_link *link;

    // Numbers must grow, because answers are compared only with the head of the queue.
    ASSERT(number == 0 || fifo_empty(&queue->asked) || read_of(queue->asked.tail)->number < number);
    queue->number = number;
    queue->asked_ns = now_ns;
    while (number != 0 && (link = fifo_pop(&queue->fresh)) != NULL) {
        read_of(link)->number = number;
        fifo_push(&queue->asked, link);
    }
}

void read_queue_ask_again(struct read_queue *queue)
{
    queue->number = 0;
}

static bool is_answered(const struct read_queue *queue, const struct paxos_read_answer *answer)
{
    return !fifo_empty(&queue->asked) && read_of(queue->asked.head)->number <= answer->read;
}

static void take_answer(struct read_queue *queue, const struct paxos_read_answer *answer)
{
    if (answer->read >= queue->number)
        queue->number = 0;
    while (!answer->failed && is_answered(queue, answer)) {
        struct fifo_link *link = fifo_pop(&queue->asked);
        read_of(link)->slot = answer->slot;
        fifo_push(&queue->ready, link);
    }
}

void read_queue_answer(struct read_queue *queue, const struct paxos_output *output)
{
    for (size_t i = 0; i < output->read_count; i++)
        take_answer(queue, &output->reads[i]);
    if (output->reads_failed >= queue->number)
        read_queue_ask_again(queue);
}

void read_queue_complete(struct read_queue *queue, paxos_slot applied)
{
    struct fifo ready = fifo_take(&queue->ready);
    struct fifo_link *link;

    while ((link = fifo_pop(&ready)) != NULL) {
        if (read_of(link)->slot <= applied)
            read_of(link)->complete(read_of(link), ERROR_OK);
        else
            fifo_push(&queue->ready, link);
    }
}

static void expire(struct fifo *reads, uint64_t now_ns, enum error error)
{
    struct fifo all = fifo_take(reads);
    struct fifo_link *link;

    while ((link = fifo_pop(&all)) != NULL) {
        if (read_of(link)->deadline_ns <= now_ns)
            read_of(link)->complete(read_of(link), error);
        else
            fifo_push(reads, link);
    }
}

void read_queue_expire(struct read_queue *queue, uint64_t now_ns, bool has_leader)
{
    expire(&queue->fresh, now_ns, ERROR_NO_LEADER);
    expire(&queue->asked, now_ns, ERROR_NO_LEADER);
    expire(&queue->ready, now_ns, has_leader ? ERROR_BEHIND : ERROR_NO_LEADER);
}

void read_queue_end(struct read_queue *queue)
{
    read_waits_complete(&queue->fresh, ERROR_DRAINING);
    read_waits_complete(&queue->asked, ERROR_DRAINING);
    read_waits_complete(&queue->ready, ERROR_DRAINING);
}
