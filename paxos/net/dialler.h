// SPDX-License-Identifier: Apache-2.0
// Makes a TCP connection to a node: resolves its name, connects, and retries.
#pragma once

#include <sys/socket.h>
#include <uv.h>

#include "paxos/net/address.h"

struct attempt;

// Called from the loop.
struct dialler_events {
    void (*connected)(void *context, int fd); // takes `fd`; the dialler is idle until restarted
    void (*failed)(void *context, const char *why); // the dialler retries by itself
    void (*closed)(void *context);                  // after dialler_close: it may be freed
};

struct dialler {
    uv_timer_t timer;                   // delay before an attempt, or its timeout
    const struct peer_address *address; // borrowed
    const struct dialler_events *events;
    void *context;
    struct attempt *attempt;         // NULL: none is in progress
    uint64_t backoff_ms;             // delay after a failed attempt
    struct sockaddr_storage known;   // address of the last successful connection
    socklen_t known_length;          // 0: it has never connected
    char resolved[ADDRESS_TEXT_MAX]; // the address that was last dialled; initially empty
};

// The dialler must not move in memory until it is closed.
void dialler_init(struct dialler *dialler, uv_loop_t *loop, const struct peer_address *address,
                  const struct dialler_events *events, void *context);
// Dials immediately and resets the backoff.
void dialler_start(struct dialler *dialler);
// Dials after a backoff that doubles with each call, from 20 ms to 1 s, with jitter.
void dialler_retry(struct dialler *dialler);
// Dials after `delay_ms`.
void dialler_wait(struct dialler *dialler, uint64_t delay_ms);
// Dials immediately if the dialler is waiting for its next attempt.
void dialler_hurry(struct dialler *dialler);
// Stops the dialler permanently. The `closed` callback follows.
void dialler_close(struct dialler *dialler);
