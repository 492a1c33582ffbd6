// SPDX-License-Identifier: Apache-2.0
// Makes a TCP connection to a node: resolves its name, connects, and retries. Names may be slow or
// stale, so the dialler also tries the other addresses of candidates.h, without waiting for the
// lookup. A node that is given by its IP address is dialled only there.
#pragma once

#include <uv.h>

#include "paxos/net/candidates.h"

// Called from the loop.
struct dialler_events {
    void (*connected)(void *context, int fd); // takes `fd`; the dialler is idle until restarted
    void (*failed)(void *context, const char *why); // the dialler retries by itself
    void (*closed)(void *context);                  // after dialler_close: it may be freed
    // The connection is not confirmed in time, and may lead to another node. The dialler stays idle
    // until restarted. May be NULL.
    void (*stalled)(void *context);
};

// A socket that is connecting.
struct dialler_socket {
    struct dialler *dialler;
    uv_poll_t *poll; // polls `fd`; frees itself; NULL: there is no socket
    int fd;
    union ip_address address;
    uint64_t since_ms;
};

enum { DIALLER_SOCKETS = 2 }; // one is reserved for the source, so that it need not wait

struct dialler {
    uv_timer_t timer;                   // delay before an attempt, or its ticks
    const struct peer_address *address; // borrowed
    const struct dialler_events *events;
    void *context;
    enum { DIALLER_WAITING, DIALLER_DIALLING, DIALLER_IDLE } state;
    uint64_t since_ms;     // when the attempt began, or connected
    uint64_t extra_ms;     // what the distance of the connection adds to its timeouts
    uint64_t backoff_ms;   // delay after a failed attempt
    char host[HOST_MAX];   // the host of the last attempt
    bool is_literal;       // that host is an IP address
    struct lookup *lookup; // may outlast an attempt; NULL: none is in progress
    uint64_t lookup_ms;    // when it began
    struct candidates candidates;
    struct dialler_socket sockets[DIALLER_SOCKETS];
    const char *problem;             // of the lookup in this attempt; NULL: none
    int error;                       // errno for the name's last address in this attempt; 0: none
    bool has_dialled;                // in this attempt
    union ip_address reached;        // address of the last connection
    bool is_guess;                   // the name does not have that address
    char resolved[ADDRESS_TEXT_MAX]; // the address that was last dialled; initially empty
};

// The dialler must not move in memory until it is closed.
void dialler_init(struct dialler *dialler, uv_loop_t *loop, const struct peer_address *address,
                  const struct dialler_events *events, void *context);
// Dials immediately and resets the backoff.
void dialler_start(struct dialler *dialler);
// Dials after a backoff that doubles with each call, from 20 ms to 1 s, with jitter.
void dialler_retry(struct dialler *dialler);
// Dials after `delay_ms`. This and dialler_retry do not wait if there is a new source to try.
void dialler_wait(struct dialler *dialler, uint64_t delay_ms);
// Dials immediately if the dialler is waiting for its next attempt.
void dialler_hurry(struct dialler *dialler);
// Notes that the node has connected from `source`, and hurries.
void dialler_suggest(struct dialler *dialler, const union ip_address *source);
// Notes that the last connection leads to the node. Otherwise the next attempt prefers other
// addresses.
void dialler_confirm(struct dialler *dialler);
// Stops the dialler permanently. The `closed` callback follows.
void dialler_close(struct dialler *dialler);
