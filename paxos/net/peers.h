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
#include "base/host_port.h"
#include "paxos/types.h"

struct peers;

// The channels between two nodes.
enum peer_channel {
    PEER_HEARTBEAT, // whatever says that somebody lives, and the questions of reads
    PEER_CONTROL,
    PEER_BULK,
    PEER_CHANNELS,
};

enum {
    PEER_PROTOCOL = 5, // stays: nodes with another one refuse each other, during an upgrade, too
    PEER_FRAME_MAX = PAXOS_VALUE_MAX * 6,      // bytes of one frame; the core sends half of that
    PEER_HEARTBEAT_QUEUE_MAX = 1 << 20,        // bytes waiting for one peer; more is dropped
    PEER_CONTROL_QUEUE_MAX = 64 << 20,         // likewise
    PEER_BULK_QUEUE_MAX = 8 * PAXOS_VALUE_MAX, // likewise
    STRANGERS_MAX = 64, // connections not accepted yet; of more the oldest goes
};

#define LOG_END_UNKNOWN UINT64_MAX // nodes of 0.2.0 do not tell it

// How a node introduces itself.
struct hello {
    uint32_t protocol;   // highest version it speaks
    uint8_t cluster[16]; // zero: its data directory is blank
    uint16_t node;       // who speaks
    uint16_t to;         // whom it believes to speak to
    uint8_t known[16];   // incarnation that it knows of him; zero: none
    uint8_t incarnation[16];
    uint64_t boot;          // boot_count of this run
    uint64_t run;           // random, made at each start: tells two runs with one boot_count apart
    struct node_runs runs;  // that number of this and earlier runs
    uint32_t format;        // the active one of its state; 0.2.0 accepts only its own
    struct hash128 members; // hash of the list of members that it was started with
    struct host_port address; // where others reach it; port 0: it does not say
    // Headers carry the rest, which the proof of the secret does not cover.
    uint64_t log_end;       // last slot of its log when this run began
    uint32_t newest_format; // that its program knows; `format` if it does not say
};

bool hello_is_blank(const struct hello *hello);

struct peer_address {
    uint16_t node;
    const char *host;        // name or address; resolved again at each attempt to connect
    uint16_t port;           // 0: it is sought nowhere
    uint8_t incarnation[16]; // zero: not known
};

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

// A peer that has introduced itself; asked once for each connection of either direction. The owner
// answers with peers_accept or peers_refuse, at once or later, with the same token.
struct peers_ports {
    void *context;
    void (*hello)(void *context, uint64_t token, const struct hello *hello);
    // Likewise, for one that this node cannot speak with as it is, and can only be refused: it is none of the others,
    // or it knows this one by another number; or one of the two is blank, and the other knows another disk of its
    // number. A question without an answer ends when the other node gives up. May be
    // NULL: they are refused.
    void (*stranger)(void *context, uint64_t token, const struct hello *hello);
    // A whole frame of an accepted connection; borrowed.
    void (*receive)(void *context, uint16_t from, enum peer_channel channel, const void *data,
                    size_t length);
    // Something can be sent on this channel from now on; what was sent before was dropped.
    void (*up)(void *context, uint16_t node, enum peer_channel channel);
    // The process at the other end has reset or closed a control connection of ours or of its own: it
    // is most likely gone. Called once when a process takes several with it. Not called for connections
    // that were refused, replaced, timed out, or that the other end makes anew because its
    // introduction has changed.
    void (*down)(void *context, uint16_t node);
    // Everything queued for this peer on the bulk channel has left.
    void (*drained)(void *context, uint16_t node);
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
