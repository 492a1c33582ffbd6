// SPDX-License-Identifier: Apache-2.0
// The public functions of peers.h.
#include "paxos/net/peers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"
#include "paxos/net/inbound.h"
#include "paxos/net/link.h"

// ---- Lifecycle ---------------------------------------------------------------------------------

static void on_arrived(void *context, int fd)
{
    inbound_arrived(context, fd);
}

static void set_address(struct peer *peer, const struct peer_address *address)
{
    snprintf(peer->host, sizeof peer->host, "%s", address->host);
    peer->address = *address;
    peer->address.host = peer->host;
}

static void add_peer(struct peers *peers, const struct peer_address *address)
{
    struct peer *peer = memory_zalloc(sizeof *peer);

    ASSERT(peers->count < PAXOS_NODES_MAX);
    peer->peers = peers;
    peer->since_ms = table_now(peers);
    set_address(peer, address);
    for (int channel = 0; channel < PEER_CHANNELS; channel++)
        link_init(&peer->links[channel], peer, (enum peer_channel)channel);
    inbounds_suggest_source(peer);
    inbounds_end_of(peers, address->node);
    peers->table[peers->count++] = peer;
}

static void remove_peer(struct peers *peers, struct peer *peer)
{
    size_t at = 0;

    while (peers->table[at] != peer)
        at++;
    inbounds_end_of(peers, peer->address.node);
    for (peers->count--; at < peers->count; at++)
        peers->table[at] = peers->table[at + 1];
    for (int channel = 0; channel < PEER_CHANNELS; channel++)
        link_remove(&peer->links[channel]);
}

// Links that are up stay, because they already reach the node.
static void move_peer(struct peer *peer, const struct peer_address *address)
{
    memcpy(peer->address.incarnation, address->incarnation, sizeof address->incarnation);
    if (peer->address.port == address->port && strcmp(peer->host, address->host) == 0)
        return;
    set_address(peer, address);
    for (int channel = 0; channel < PEER_CHANNELS; channel++) {
        if (!peer->links[channel].up)
            link_restart(&peer->links[channel]);
    }
}

static bool is_named(const struct peer *peer, const struct peer_address *others, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (others[i].node == peer->address.node)
            return true;
    }
    return false;
}

void peers_set(struct peers *peers, const struct peer_address *others, size_t count)
{
    for (size_t i = peers->count; i > 0; i--) {
        if (!is_named(peers->table[i - 1], others, count))
            remove_peer(peers, peers->table[i - 1]);
    }
    for (size_t i = 0; i < count; i++) {
        struct peer *peer = table_peer(peers, others[i].node);
        ASSERT(others[i].node != peers->hello.node);
        if (peer != NULL)
            move_peer(peer, &others[i]);
        else
            add_peer(peers, &others[i]);
    }
}

enum error peers_open(uv_loop_t *loop, const struct peers_settings *settings,
                      const struct peers_ports *ports, struct peers **peers,
                      struct failure *failure)
{
    struct peers *made = memory_zalloc(sizeof *made);

    enum error error =
        listener_open(&made->listener, loop, settings->self, on_arrived, made, failure);
    if (error != ERROR_OK) {
        free(made);
        return error;
    }
    TAILQ_INIT(&made->pending);
    made->ports = *ports;
    made->hello = settings->hello;
    made->tls = settings->tls;
    made->secret = settings->secret;
    made->shared_authority = settings->shared_authority;
    ASSERT(settings->listed_count <= PAXOS_VOTERS_MAX);
    for (; made->listed_count < settings->listed_count; made->listed_count++)
        made->listed[made->listed_count] = settings->listed[made->listed_count];
    made->silence_ms = settings->silence_ms;
    made->connections.loop = loop;
    made->connections.scratch = memory_alloc(CONNECTION_SCRATCH_BYTES);
    peers_set(made, settings->others, settings->other_count);
    *peers = made;
    return ERROR_OK;
}

uint16_t peers_port(const struct peers *peers)
{
    return peers->listener.port;
}

static struct link *link_of(const struct peers *peers, size_t i)
{
    return &peers->table[i / PEER_CHANNELS]->links[i % PEER_CHANNELS];
}

static size_t link_count(const struct peers *peers)
{
    return peers->count * PEER_CHANNELS;
}

void peers_close(struct peers *peers, uint64_t linger_ms)
{
    listener_close(&peers->listener);
    peers_end_inquiries(peers);
    inbounds_end(peers, false, 0);
    connections_close_ending(&peers->connections);
    for (size_t i = 0; i < link_count(peers); i++)
        link_close(link_of(peers, i), linger_ms);
    peers->count = 0;
}

void peers_free(struct peers *peers)
{
    if (peers == NULL)
        return;
    ASSERT(LIST_EMPTY(&peers->connections.all));
    free(peers->connections.scratch);
    free(peers);
}

void peers_ask_again(struct peers *peers)
{
    for (size_t i = 0; i < link_count(peers); i++) {
        struct link *link = link_of(peers, i);
        if (!link->up && link->connection != NULL)
            link_restart(link);
    }
}

void peers_restart_handshakes(struct peers *peers)
{
    inbounds_end_unanswered(peers);
    peers_ask_again(peers);
}

void peers_introduce(struct peers *peers, const struct hello *hello)
{
    peers->hello = *hello;
    inbounds_end(peers, true, LINGER_MS);
    for (size_t i = 0; i < link_count(peers); i++)
        link_restart(link_of(peers, i));
}

void peers_note_format(struct peers *peers, uint32_t format)
{
    peers->hello.format = format;
}

// ---- Accepting and refusing --------------------------------------------------------------------

static struct link *link_by_token(const struct peers *peers, uint64_t token)
{
    for (size_t i = 0; i < link_count(peers); i++) {
        if (token != 0 && link_of(peers, i)->token == token)
            return link_of(peers, i);
    }
    return NULL;
}

static struct inbound *inbound_by_token(const struct peers *peers, uint64_t token)
{
    struct inbound *inbound;

    TAILQ_FOREACH (inbound, &peers->pending, link) {
        if (token != 0 && inbound->token == token)
            return inbound;
    }
    return NULL;
}

void peers_accept(struct peers *peers, uint64_t token)
{
    struct link *link = link_by_token(peers, token);
    struct inbound *inbound = inbound_by_token(peers, token);

    if (link != NULL)
        link_accept(link);
    else if (inbound != NULL && inbound->peer != NULL)
        inbound_accept(inbound);
}

void peers_refuse(struct peers *peers, uint64_t token, const char *sentence)
{
    struct link *link = link_by_token(peers, token);
    struct inbound *inbound = inbound_by_token(peers, token);
    char cut[SENTENCE_MAX];

    snprintf(cut, sizeof cut, "%s", sentence);
    if (link != NULL)
        link_refuse(link, cut);
    else if (inbound != NULL)
        inbound_refuse(inbound, cut);
}

// ---- Frames ------------------------------------------------------------------------------------

bool peers_send(struct peers *peers, uint16_t node, enum peer_channel channel, const void *data,
                size_t length)
{
    struct peer *peer = table_peer(peers, node);

    ASSERT(peer != NULL);
    ASSERT(length <= PEER_FRAME_MAX);
    if (channel == PEER_HEARTBEAT && !peer->links[channel].up)
        channel = PEER_CONTROL;
    return link_send(&peer->links[channel], data, length);
}

size_t peers_queued(const struct peers *peers, uint16_t node, enum peer_channel channel)
{
    struct peer *peer = table_peer(peers, node);

    ASSERT(peer != NULL);
    return link_queued(&peer->links[channel]);
}

uint64_t peers_connection(const struct peers *peers, uint16_t node, enum peer_channel channel)
{
    const struct peer *peer = table_peer(peers, node);

    ASSERT(peer != NULL);
    return peer->links[channel].up ? peer->links[channel].number : 0;
}

void peers_flush(struct peers *peers)
{
    for (int channel = 0; channel < PEER_CHANNELS; channel++) {
        for (size_t i = 0; i < peers->count; i++)
            link_flush(&peers->table[i]->links[channel]);
    }
}

void peers_state(const struct peers *peers, uint16_t node, struct peer_state *state)
{
    const struct peer *peer = table_peer(peers, node);

    ASSERT(peer != NULL);
    *state = (struct peer_state){.connected = peer->connected, .since_ms = peer->since_ms};
    snprintf(state->address, sizeof state->address, "%s",
             peer->links[PEER_CONTROL].dialler.resolved);
    for (int i = 0; i < 2; i++) {
        const struct refusal *refusal = &peer->refusals[i];

        if (table_now(peers) < refusal->repeated_ms + REFUSED_FRESH_MS)
            snprintf(state->refused, sizeof state->refused, "%s", refusal->sentence);
    }
}
