// SPDX-License-Identifier: Apache-2.0
// The order of one thread's TLS handshakes. A handshake that has begun comes first, because its
// signature is paid for. The others begin in the order of their arrival, with one exception: a
// client is passed over while it has waited about as long as the last one that gave up.
//
// Such a client would probably leave before it has any use of the signature. If it does leave, it
// has cost nothing. If it stays, it is more patient than the others, and comes next.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

// A connection's position in the queue. Zero it before use.
struct handshake_turn {
    TAILQ_ENTRY(handshake_turn) link;
    struct handshake_list *list; // NULL: it is not in the queue
    uint64_t since_ns;
};

struct handshake_queue {
    TAILQ_HEAD(handshake_list, handshake_turn) begun, waiting; // oldest first
    uint64_t
        patience_ns; // the wait of the last client that gave up; 0: none since the queue formed
};

void handshake_queue_init(struct handshake_queue *queue);
bool handshake_queue_is_empty(const struct handshake_queue *queue);
// Adds a handshake that can take a step, unless it is in the queue.
void handshake_queue_add(struct handshake_queue *queue, struct handshake_turn *turn, bool has_begun,
                         uint64_t now_ns);
// Removes the turn, if it is in the queue.
void handshake_queue_remove(struct handshake_turn *turn);
// Notes that the client of a waiting handshake has given up.
void handshake_queue_note_departure(struct handshake_queue *queue,
                                    const struct handshake_turn *turn, uint64_t now_ns);
// Removes and returns the next handshake; NULL: there is none.
struct handshake_turn *handshake_queue_take(struct handshake_queue *queue, uint64_t now_ns);
