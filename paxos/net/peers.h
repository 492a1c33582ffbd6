// SPDX-License-Identifier: Apache-2.0
// Connections to the other nodes, over HTTP/2: the only component that knows nghttp2.
//
// Every node dials every other one three times: for heartbeats (and what else is small and urgent), for control
// (the other messages of the core and forwarded commands) and for bulk (log catch-up and checkpoints), so that neither bulk nor large
// values delay a heartbeat, be it in TCP or in HTTP/2's windows. What a node sends, it sends over the connections that it dialled: one
// POST whose request body is an endless sequence of frames, each with length and checksum. Frames of
// one connection arrive in order and once, or not at all; those of different connections have no
// order. A connection that was replaced by a newer one of the same peer and class is closed first, so
// nothing of it arrives after something of the newer one.
//
// Both ends introduce themselves before anything else (struct hello), the dialler in its first frame,
// the listener in the first frame of the response, which it makes once its owner has accepted the
// dialler; then the dialler asks its own owner, and the channel is up. An owner may take its time. The
// sentence of the one that refuses is sent to the other, in a response 403 or a frame, so that it is
// logged at both ends. Introductions that were meant for another node, or come from none of the others,
// or speak an unknown protocol, or do not know the active format, or do not prove the secret, are refused here without asking.
//
// Bytes from a peer are untrusted: bounded, checked, never an assertion.
//
// Thread: all functions and ports belong to the thread that runs the loop. Ports are called from the
// loop, never from inside one of these functions, all of which may be called inside a port but
// peers_free.
#pragma once

#include <uv.h>

#include "base/failure.h"
#include "paxos/net/types.h"

struct peers;

// PEM files; all NULL: plain TCP. They are read again for new connections when they have changed. A
// node that is dialled must show a certificate for the host that it was dialled by.
struct peer_tls {
    const char *certificate; // of this node, with its chain
    const char *key;
    const char *authority; // certificates that a peer's must descend from
};

struct peers_settings {
    struct hello hello;                // of this node; `to` and `known` are filled in
    const struct peer_address *self;   // listens there; borrowed for the call
    const struct peer_address *others; // likewise; see peers_set
    size_t other_count;
    struct peer_tls tls;
    const char *secret; // file, see secret.h; NULL: none
    uint64_t
        silence_ms; // a connection on which sent bytes were not acknowledged for so long is dead
};

// Listens, on the address of `self` or, when that is a name, on all addresses, and starts to dial.
// Errors: IO with a sentence that names the address or the file. Ownership: peers_free after peers_close, once the loop has run
// and all handles are gone.
enum error peers_open(uv_loop_t *loop, const struct peers_settings *settings,
                      const struct peers_ports *ports, struct peers **peers,
                      struct failure *failure);
// Closes all connections, after what is queued for control was written if that takes no longer than
// `linger_ms`; the handles are gone when the loop has run. No port is called any more.
void peers_close(struct peers *peers, uint64_t linger_ms);
void peers_free(struct peers *peers);
// The port that it listens on: that of `self`, or the one it got when that is 0.
uint16_t peers_port(const struct peers *peers);

// These are the other nodes from now on, at most PAXOS_NODES_MAX - 1; borrowed for the call. Who is named no more is not
// heard any more: its connections end in good order, without a call of `down`. Who has another address than before
// is dialled there next time; what is up stays.
void peers_set(struct peers *peers, const struct peer_address *others, size_t count);
// Dials those again that have not answered this node's introduction: what they meant to do about it may have been lost.
void peers_ask_again(struct peers *peers);
// This node's hello has changed (it has joined a cluster): all connections are made anew.
void peers_introduce(struct peers *peers, const struct hello *hello);
// The active format for later introductions. Existing connections stay.
void peers_note_format(struct peers *peers, uint32_t format);
// The answers to the port `hello`. A token that is no longer valid (its connection has ended) is
// ignored. The sentence says what the operator should do; it is logged here, not more than once a
// minute while nothing changes, and given to the peer.
void peers_accept(struct peers *peers, uint64_t token);
void peers_refuse(struct peers *peers, uint64_t token, const char *sentence);

// Queues a frame of at most PEER_FRAME_MAX bytes. Dropped when the channel is not up or its queue is
// full; a heartbeat goes over control then. The bytes are copied. `node`, here and below, is one of the others.
void peers_send(struct peers *peers, uint16_t node, enum peer_channel channel, const void *data,
                size_t length);
// Bytes waiting for this peer on this channel, in our own memory.
size_t peers_queued(const struct peers *peers, uint16_t node, enum peer_channel channel);
// Writes what is queued to the sockets. To be called once per turn of the loop, after all sends.
void peers_flush(struct peers *peers);

// What an operator wants to know about a peer.
struct peer_state {
    bool connected;    // control is up in both directions
    uint64_t since_ms; // uv_now when that last changed
    char refused[256]; // why it or we refuse the other, empty if nobody does
    char address[64];  // that its name was last resolved to
};
void peers_state(const struct peers *peers, uint16_t node, struct peer_state *state);
