// SPDX-License-Identifier: Apache-2.0
// The state of each peer, across all of its connections.
#include "paxos/net/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"

uint64_t table_now(const struct peers *peers)
{
    return uv_now(peers->connections.loop);
}

struct peer *table_peer(const struct peers *peers, uint16_t node)
{
    for (size_t i = 0; i < peers->count; i++) {
        if (peers->table[i]->address.node == node)
            return peers->table[i];
    }
    return NULL;
}

struct introduction table_introduction(struct peers *peers, uint16_t to)
{
    struct introduction introduction = {.hello = peers->hello, .serial = ++peers->serials};

    const struct peer *peer = table_peer(peers, to);

    introduction.hello.to = to;
    if (peer != NULL)
        memcpy(introduction.hello.known, peer->address.incarnation,
               sizeof introduction.hello.known);
    return introduction;
}

const char *channel_name(enum peer_channel channel)
{
    static const char *const names[PEER_CHANNELS] = {
        [PEER_HEARTBEAT] = "heartbeat", [PEER_CONTROL] = "control", [PEER_BULK] = "bulk"};

    return names[channel];
}

void peer_changed(struct peer *peer)
{
    bool connected = peer->links[PEER_CONTROL].up && peer->inbounds[PEER_CONTROL] != NULL;

    if (connected == peer->connected)
        return;
    peer->connected = connected;
    peer->since_ms = table_now(peer->peers);
    if (connected)
        peer->refusals[0].sentence[0] = peer->refusals[1].sentence[0] = '\0';
}

void peer_established(struct peer *peer, enum peer_channel channel)
{
    if (channel == PEER_CONTROL)
        peer->down_reported = false;
    peer_changed(peer);
}

// A process that dies closes all its connections. That is reported as one loss.
void peer_gone(struct peer *peer)
{
    struct peers *peers = peer->peers;

    if (peer->down_reported)
        return;
    peer->down_reported = true;
    peers->ports.down(peers->ports.context, peer->address.node);
}

void peer_note_refusal(struct peer *peer, const char *sentence, bool ours)
{
    struct refusal *refusal = &peer->refusals[ours];
    char quoted[LOG_QUOTED_MAX];
    bool same = strncmp(refusal->sentence, sentence, SENTENCE_MAX - 1) == 0;

    snprintf(refusal->sentence, sizeof refusal->sentence, "%s", sentence);
    refusal->repeated_ms = table_now(peer->peers);
    if (same && refusal->repeated_ms < refusal->logged_ms + LOG_AGAIN_MS)
        return;
    refusal->logged_ms = refusal->repeated_ms;
    log_write(LOG_ERROR,
              ours ? "this node does not accept another one"
                   : "this node is not accepted by another one",
              "node=%u reason=%s", peer->address.node, log_quote(quoted, refusal->sentence));
}

void peer_link_closed(struct peer *peer)
{
    if (++peer->closed == PEER_CHANNELS)
        free(peer);
}
