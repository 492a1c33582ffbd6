// SPDX-License-Identifier: Apache-2.0
// Relays one TLS connection. The client's data is decrypted and sent through a local socket pair,
// whose other end the protocol uses as if it were the client's socket. Replies take the reverse
// path. At most one read is buffered in each direction, so a slow receiver stops the reading from
// its sender. Nothing here blocks or uses a clock.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/credentials/tls.h"

enum tunnel_end { TUNNEL_WIRE, TUNNEL_INNER, TUNNEL_ENDS };
enum { TUNNEL_SCRATCH_BYTES = TLS_READ_LEAST };

// Data from one end that the other end cannot accept yet.
struct held {
    uint8_t *data; // NULL: nothing
    size_t length;
    size_t done;
};

// Zero it, then set the descriptors and `tls`, whose handshake must be complete. A tunnel belongs
// to one thread.
struct tunnel {
    struct tls *tls;
    int fd[TUNNEL_ENDS];
    atomic_bool *cut;  // that of the wire's struct hangup; NULL: none
    struct held up;    // for the protocol
    struct held down;  // for the client
    uint64_t received; // bytes of all data for the protocol
    bool up_ended;     // nothing more goes to the protocol
    bool down_ended;   // nothing more comes from the protocol
    bool broken;       // the client's connection has failed in both directions
    bool over;         // the tunnel is finished: both descriptors may be closed
};

// Returns the events to poll for on one end: EPOLLIN, EPOLLOUT, both or none.
uint32_t tunnel_waits_for(const struct tunnel *tunnel, enum tunnel_end end);
// Passes on data that was decrypted before the tunnel existed. Call it before tunnel_carry.
void tunnel_pass_up(struct tunnel *tunnel, const uint8_t *data, size_t length);
// Relays data after polling one end returned `events`. `scratch` holds TUNNEL_SCRATCH_BYTES.
void tunnel_carry(struct tunnel *tunnel, enum tunnel_end end, uint32_t events, uint8_t *scratch);
// Appends to `into` what the protocol has written and the client has not got.
void tunnel_take_down(struct tunnel *tunnel, struct buffer *into, uint8_t *scratch);
// Frees the buffered data. The caller still owns `tls` and the descriptors.
void tunnel_deinit(struct tunnel *tunnel);
