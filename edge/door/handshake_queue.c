// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "edge/door/handshake_queue.h"

#include <stddef.h>

void handshake_queue_init(struct handshake_queue *queue)
{
    TAILQ_INIT(&queue->begun);
    TAILQ_INIT(&queue->waiting);
    queue->patience_ns = 0;
}

bool handshake_queue_is_empty(const struct handshake_queue *queue)
{
    return TAILQ_EMPTY(&queue->begun) && TAILQ_EMPTY(&queue->waiting);
}

void handshake_queue_add(struct handshake_queue *queue, struct handshake_turn *turn, bool has_begun,
                         uint64_t now_ns)
{
    if (turn->list != NULL)
        return;
    if (TAILQ_EMPTY(&queue->waiting))
        queue->patience_ns = 0;
    turn->list = has_begun ? &queue->begun : &queue->waiting;
    turn->since_ns = now_ns;
    TAILQ_INSERT_TAIL(turn->list, turn, link);
}

void handshake_queue_remove(struct handshake_turn *turn)
{
    if (turn->list != NULL)
        TAILQ_REMOVE(turn->list, turn, link);
    turn->list = NULL;
}

void handshake_queue_note_departure(struct handshake_queue *queue,
                                    const struct handshake_turn *turn, uint64_t now_ns)
{
    queue->patience_ns = now_ns - turn->since_ns;
}

// The client needs the second half of its time for its request. The eighth allows for a thread that
// sees arrivals and departures late.
static bool is_about_to_leave(const struct handshake_queue *queue,
                              const struct handshake_turn *turn, uint64_t now_ns)
{
    uint64_t waited_ns = now_ns - turn->since_ns, patience_ns = queue->patience_ns;

    return waited_ns > patience_ns / 2 && waited_ns < patience_ns + patience_ns / 8;
}

// If all are about to leave, the newest has the most time left.
static struct handshake_turn *next_waiting(struct handshake_queue *queue, uint64_t now_ns)
{
    struct handshake_turn *turn = TAILQ_FIRST(&queue->waiting);

    while (turn != NULL && TAILQ_NEXT(turn, link) != NULL && is_about_to_leave(queue, turn, now_ns))
        turn = TAILQ_NEXT(turn, link);
    return turn;
}

struct handshake_turn *handshake_queue_take(struct handshake_queue *queue, uint64_t now_ns)
{
    struct handshake_turn *turn =
        TAILQ_EMPTY(&queue->begun) ? next_waiting(queue, now_ns) : TAILQ_FIRST(&queue->begun);

    if (turn != NULL)
        handshake_queue_remove(turn);
    return turn;
}
