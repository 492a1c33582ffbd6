// SPDX-License-Identifier: Apache-2.0
// The table of peers, and the state that links, inbound connections and the public functions share.
#pragma once

#include "paxos/net/connection.h"
#include "paxos/net/dialler.h"
#include "paxos/net/listener.h"

enum {
    REFUSED_RETRY_MS = 1000, // delay before redialling after a refusal by either node
    INTRODUCE_MS = 2000,     // timeout for the handshake of a new connection
    LINGER_MS = 1000,        // time for the other side to close a connection that is ending
    LOG_AGAIN_MS = 60000,    // pause before a log line about a peer is repeated
    REFUSED_FRESH_MS = 5000, // a refusal expires if it is not repeated within this time
};

// Why one node does not accept another.
struct refusal {
    char sentence[SENTENCE_MAX]; // empty: there is no refusal
    uint64_t repeated_ms;        // time of the last refusal
    uint64_t logged_ms;
};

// An outbound connection; see link.h.
struct link {
    struct peer *peer;
    enum peer_channel channel;
    struct dialler dialler;
    struct connection *connection; // NULL: dialling
    uint64_t token;                // identifies the open question to the owner; 0: none
    bool accepted;                 // the owner has accepted the other node
    bool up;
    uint64_t up_since_ms;
    uint64_t number; // of the connection that was last up
    uint64_t
        unreachable_logged_ms; // when "cannot be reached" was last logged; 0: not since it was up
    unsigned silent_ends;      // connections closed during the handshake since it was last up
    uint64_t dropped;          // frames dropped on a full queue since the last log line
    uint64_t dropped_logged_ms;
};

// An inbound connection; see inbound.h.
struct inbound {
    struct peers *peers;
    TAILQ_ENTRY(inbound) link; // in the list of pending connections, oldest first
    struct connection *connection;
    struct peer *peer; // NULL until a peer's hello has arrived
    enum peer_channel channel;
    uint64_t number; // in order of arrival
    uint16_t node;   // from its hello
    uint64_t run;    // the other node's run id
    uint64_t serial; // the number of its hello within that run
    uint64_t token;  // identifies the open question to the owner; 0: none
    bool is_pending;
    char address[ADDRESS_TEXT_MAX]; // the remote address
    union ip_address source;        // the same, without the port; zero: unknown
    uint8_t incarnation[16];        // from a hello that went to `unknown_peer`; otherwise zero
};

// Another node of the cluster.
struct peer {
    struct peers *peers;
    struct peer_address address; // its `host` points to `host` below
    char host[HOST_MAX];
    int closed; // number of closed links; the peer is freed with the last
    struct link links[PEER_CHANNELS];
    struct inbound *inbounds[PEER_CHANNELS]; // the accepted inbound connections; NULL: none
    bool down_reported; // `down` was called since a control connection was last established
    bool connected;     // control is up in both directions
    uint64_t since_ms;
    struct refusal refusals[2]; // [0]: by the other node; [1]: by this one
};

struct peers {
    struct peers_ports ports;
    struct hello hello;
    size_t count; // number of peers
    struct peer *table[PAXOS_NODES_MAX];
    struct peer_address listed[PAXOS_VOTERS_MAX]; // as in struct peers_settings
    size_t listed_count;
    bool shared_authority; // the same
    uint64_t silence_ms;
    struct tls_context *tls;     // NULL: plain TCP
    const struct secret *secret; // NULL: none
    struct connections connections;
    struct listener listener;
    struct inquiry *inquiries; // a list; see question.c
    TAILQ_HEAD(, inbound) pending;
    unsigned pending_count;
    uint64_t tokens;            // tokens issued so far
    uint64_t serials;           // hellos made so far
    uint64_t inbounds;          // inbound connections so far
    uint64_t trouble_logged_ms; // when a bad inbound connection was last logged
    unsigned trouble;           // bad inbound connections since then
};

uint64_t table_now(const struct peers *peers);
struct peer *table_peer(const struct peers *peers, uint16_t node);
// Returns this node's hello for node `to`, with a new serial.
struct introduction table_introduction(struct peers *peers, uint16_t to);
const char *channel_name(enum peer_channel channel);

// Notes that a link is up, or that an inbound connection was accepted.
void peer_established(struct peer *peer, enum peer_channel channel);
// Updates `connected` after a link or an inbound connection has changed.
void peer_changed(struct peer *peer);
// Calls the `down` port once: an established control connection is gone, and probably the node too.
void peer_gone(struct peer *peer);
// Notes that one of the peer's links has finished closing. The last one frees the peer.
void peer_link_closed(struct peer *peer);
// Records a refusal, by this node if `ours`. Logs it, unless it repeats the previous one and that
// was logged within the last minute.
void peer_note_refusal(struct peer *peer, const char *sentence, bool ours);
