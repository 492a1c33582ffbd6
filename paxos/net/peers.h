// SPDX-License-Identifier: Apache-2.0
// Connections to the other nodes, over HTTP/2. This is the only component that uses nghttp2.
//
// Every node opens three connections to every other one: heartbeat (heartbeats and other small,
// urgent messages), control (the core's other messages and forwarded commands) and bulk (catch-up
// from the journal, and checkpoints). So neither bulk data nor large values delay a heartbeat, in
// TCP or in HTTP/2 flow control.
//
// A node sends data only on the connections that it dialled. Each carries one POST whose body is an
// endless sequence of frames, each with length and checksum. Frames of one connection arrive in
// order and at most once. There is no order between connections. A connection is closed before a
// newer one of the same peer and channel replaces it, so none of its frames arrives after a frame
// of the newer one.
//
// Both ends first send a `struct hello`. The dialler sends it as its first frame. The listener
// sends it in the response, once its owner has accepted the dialler. The dialler then asks its own
// owner, and the channel is up. Owners may answer late. A node that refuses sends its reason, in a
// 403 response or a frame, so that both ends log it. A hello is refused without asking the owner if
// its protocol is unknown, the secret is not proved, or one node does not know the other's active
// format. So is a hello that is meant for another node or does not come from a peer, unless the
// `unknown_peer` port takes it. A peer that dials a former node at this address gets no answer.
//
// With TLS, a hello is also refused unless the dialler has a certificate for an address at which it
// would be dialled: see claim.h.
//
// A peer's name may be stale or slow. So a node also dials the address from which the peer has last
// connected, and marks that hello as a guess. Neither end reports a wrong guess.
//
// Bytes from a peer are untrusted: they are limited and checked, and never trigger an assertion.
//
// Thread: all functions and ports belong to the thread that runs the loop. Ports are called from
// the loop, never from inside one of these functions. A port may call any of them except
// peers_free.
#pragma once

#include <uv.h>

#include "base/credentials/tls.h"
#include "paxos/net/types.h"

#define PEER_ALPN "h2" // the `protocol` of tls_settings

struct peers;
struct secret;

struct peers_settings {
    struct hello hello;                // this node's; `to` and `known` are set for each connection
    const struct peer_address *self;   // the address to listen on; borrowed for the call
    const struct peer_address *others; // borrowed for the call; see peers_set
    size_t other_count;
    // The operator's addresses for up to PAXOS_VOTERS_MAX nodes, which may differ from those in
    // `others`. The array is borrowed for the call, and its hosts until peers_free.
    const struct peer_address *listed;
    size_t listed_count;
    // Both are borrowed until peers_free. With TLS, a dialled node must present a certificate for
    // the host under which it was dialled.
    struct tls_context *tls;     // NULL: plain TCP
    const struct secret *secret; // NULL: none; see secret.h
    bool shared_authority;       // a certificate does not show that a machine is a node: claim.h
    uint64_t silence_ms;         // a connection is dead if sent bytes stay unacknowledged this long
};

// Listens on the address of `self` (on all addresses if that is a name other than "localhost"), and
// starts to dial. Errors: IO, with a message. Ownership: peers_free after peers_close, once the
// loop has closed all handles.
enum error peers_open(uv_loop_t *loop, const struct peers_settings *settings,
                      const struct peers_ports *ports, struct peers **peers,
                      struct failure *failure);
// Closes all connections. Control connections get `linger_ms` to write what is queued. Run the loop
// afterwards to close the handles. No port is called after this.
void peers_close(struct peers *peers, uint64_t linger_ms);
void peers_free(struct peers *peers);
// Returns the listening port: that of `self`, or the assigned one if that is 0.
uint16_t peers_port(const struct peers *peers);

// Sets the peers, at most PAXOS_NODES_MAX - 1; `others` is borrowed for the call. The connections
// of a removed peer end gracefully, without a call of `down`. If a peer's address has changed,
// links that are up stay, and the others dial the new address.
void peers_set(struct peers *peers, const struct peer_address *others, size_t count);
// Redials the connections that are open but not yet up, because the peer's reaction to the hello
// may have been lost.
void peers_ask_again(struct peers *peers);
// Like peers_ask_again, but also ends the inbound connections whose hello the owner has not
// answered, so that their nodes send it again.
void peers_restart_handshakes(struct peers *peers);
// Sets a new hello for this node (it has joined a cluster), and reopens all connections.
void peers_introduce(struct peers *peers, const struct hello *hello);
// Sets the active format for later hellos. Existing connections stay.
void peers_note_format(struct peers *peers, uint32_t format);
// These answer the `hello` port; peers_refuse also answers `unknown_peer`. A token whose connection
// has ended is ignored. `sentence` says what the operator should do. It is sent to the other node,
// and logged here with a rate limit.
void peers_accept(struct peers *peers, uint64_t token);
void peers_refuse(struct peers *peers, uint64_t token, const char *sentence);

// Asks the node at an address for its standing: immediately, and `pause_ms` after each result. The
// node need not be a peer. Each result goes to the `answer` port, with `key`.
void peers_inquire(struct peers *peers, size_t key, const char *host, uint16_t port,
                   uint64_t pause_ms);
// Ends all of these inquiries. peers_close does that too.
void peers_end_inquiries(struct peers *peers);

// Copies and queues a frame of at most PEER_FRAME_MAX bytes. It is dropped if the channel is not up
// or its queue is full. While the heartbeat channel is not up, its frames use the control channel.
// Returns whether it was queued. Here and below, `node` must be a peer.
bool peers_send(struct peers *peers, uint16_t node, enum peer_channel channel, const void *data,
                size_t length);
// Returns the bytes that are queued in this process for the peer and channel.
size_t peers_queued(const struct peers *peers, uint16_t node, enum peer_channel channel);
// Returns a number that differs for each new connection of the channel, or 0 if it is not up.
uint64_t peers_connection(const struct peers *peers, uint16_t node, enum peer_channel channel);
// Writes queued bytes to the sockets. Call it once per loop iteration, after all sends.
void peers_flush(struct peers *peers);

// A peer's connection status, for operators.
struct peer_state {
    bool connected;    // control is up in both directions
    uint64_t since_ms; // uv_now when that last changed
    char refused[256]; // why either node refuses the other; empty if neither does
    char address[64];  // the address that was last dialled
};
void peers_state(const struct peers *peers, uint16_t node, struct peer_state *state);
