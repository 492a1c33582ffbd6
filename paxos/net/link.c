// SPDX-License-Identifier: Apache-2.0
// Outbound connections: see the header.
#include "paxos/net/link.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"

enum { WORKED_MS = 1000 }; // a link that was up this long is redialled without backoff

static const size_t queue_limits[PEER_CHANNELS] = {
    [PEER_HEARTBEAT] = PEER_HEARTBEAT_QUEUE_MAX,
    [PEER_CONTROL] = PEER_CONTROL_QUEUE_MAX,
    [PEER_BULK] = PEER_BULK_QUEUE_MAX,
};

static uint64_t now(const struct link *link)
{
    return table_now(link->peer->peers);
}

// ---- Loss and refusal --------------------------------------------------------------------------

// Forgets the connection, which is closed or ending. Returns whether it was up.
static bool forget(struct link *link)
{
    bool was_up = link->up;

    link->connection = NULL;
    link->token = 0;
    link->accepted = link->up = false;
    if (was_up)
        peer_changed(link->peer);
    return was_up;
}

static void say_goodbye(struct link *link)
{
    if (link->connection == NULL)
        return;
    http2_goodbye(connection_http2(link->connection));
    connection_end(link->connection, LINGER_MS);
    forget(link);
}

// Logs the first failure, then at most one a minute. Only the control link logs, because the other
// links fail in the same way.
static void log_unreachable(struct link *link, const char *why)
{
    const struct peer_address *address = &link->peer->address;
    char quoted[LOG_QUOTED_MAX];

    if (link->channel != PEER_CONTROL || (link->unreachable_logged_ms != 0 &&
                                          now(link) < link->unreachable_logged_ms + LOG_AGAIN_MS))
        return;
    link->unreachable_logged_ms = now(link);
    log_write(LOG_WARNING, "another node cannot be reached",
              "node=%u host=%s port=%u address=%s reason=%s action=\"check that it runs, unless it "
              "is being replaced; this node keeps trying\"",
              address->node, address->host, address->port, link->dialler.resolved,
              log_quote(quoted, why));
}

// Forgets a connection to a guessed address that has failed in the handshake. That is not reported,
// because the address may be that of a proxy or of another node.
static void pass_over(struct link *link)
{
    forget(link);
    dialler_wait(&link->dialler, 0);
}

static void note_other_key(struct link *link)
{
    char sentence[SENTENCE_MAX];

    snprintf(sentence, sizeof sentence,
             "the node at %.100s has another cluster key than this one: give both the same file, "
             "with curlewd setup or --cluster-key",
             link->peer->address.host);
    forget(link);
    dialler_wait(&link->dialler, REFUSED_RETRY_MS);
    peer_note_refusal(link->peer, sentence, true);
}

static void on_lost(void *context, enum loss how, const char *why)
{
    struct link *link = context;
    char quoted[LOG_QUOTED_MAX];
    bool worked = link->up && now(link) >= link->up_since_ms + WORKED_MS;

    if (!link->up && link->dialler.is_guess) {
        pass_over(link);
        return;
    }
    if (how == LOSS_FOREIGN) {
        note_other_key(link);
        return;
    }
    bool was_up = forget(link);
    if (was_up)
        log_write(LOG_INFO, "connection to another node lost", "node=%u channel=%s reason=%s",
                  link->peer->address.node, channel_name(link->channel), log_quote(quoted, why));
    else if (how != LOSS_GONE)
        log_unreachable(link, why);
    else if (link->silent_ends++ > 0) // once is normal for a process that has just died
        log_unreachable(link,
                        "it closed the connection during the handshake (do both nodes use TLS?)");
    if (worked)
        dialler_start(&link->dialler);
    else
        dialler_retry(&link->dialler);
    if (was_up && link->channel == PEER_CONTROL && how == LOSS_GONE)
        peer_gone(link->peer);
}

static void on_refused(void *context, const char *sentence)
{
    struct link *link = context;

    connection_end(link->connection, LINGER_MS);
    if (link->dialler.is_guess) {
        pass_over(link);
        return;
    }
    forget(link);
    dialler_wait(&link->dialler, REFUSED_RETRY_MS);
    peer_note_refusal(link->peer, sentence, false);
}

void link_refuse(struct link *link, const char *sentence)
{
    http2_refuse(connection_http2(link->connection), sentence);
    say_goodbye(link);
    dialler_wait(&link->dialler, REFUSED_RETRY_MS);
    peer_note_refusal(link->peer, sentence, true);
}

// ---- Handshake ---------------------------------------------------------------------------------

static void on_hello(void *context, enum peer_channel channel,
                     const struct introduction *introduction)
{
    struct link *link = context;
    struct peers *peers = link->peer->peers;
    char sentence[SENTENCE_MAX];

    (void)channel;
    if (!hello_is_compatible(&peers->hello, peers->secret != NULL, introduction, sentence) ||
        !hello_check_nodes(&peers->hello, &introduction->hello, link->peer->address.node,
                           sentence)) {
        link_refuse(link, sentence);
        return;
    }
    link->token = ++peers->tokens;
    peers->ports.hello(peers->ports.context, link->token, &introduction->hello);
}

// Never called: a listener sends no data frames, and the HTTP/2 layer rejects them.
static void on_frame(void *context, const void *data, size_t length)
{
    (void)context;
    (void)data;
    (void)length;
}

void link_accept(struct link *link)
{
    link->token = 0;
    link->accepted = true;
    dialler_confirm(&link->dialler);
    connection_wake(link->connection);
}

static void on_iteration(void *context)
{
    struct link *link = context;
    struct peers *peers = link->peer->peers;

    if (!link->accepted || link->up)
        return;
    link->up = true;
    link->up_since_ms = now(link);
    link->number = ++peers->tokens;
    link->unreachable_logged_ms = 0;
    link->silent_ends = 0;
    log_write(LOG_INFO, "connected to another node", "node=%u channel=%s address=%s",
              link->peer->address.node, channel_name(link->channel), link->dialler.resolved);
    peer_established(link->peer, link->channel);
    peers->ports.up(peers->ports.context, link->peer->address.node, link->channel);
}

static const struct http2_events http2_events = {
    .hello = on_hello,
    .frame = on_frame,
    .refused = on_refused,
};

static const struct connection_events connection_events = {
    .iteration = on_iteration,
    .lost = on_lost,
};

static void on_connected(void *context, int fd)
{
    struct link *link = context;
    struct peers *peers = link->peer->peers;
    const struct peer_address *address = &link->peer->address;
    bool v6 = strchr(address->host, ':') != NULL;
    char authority[300];

    address_tune(fd, peers->silence_ms);
    if (link->channel == PEER_HEARTBEAT)
        address_tune_heartbeat(fd);
    if (link->channel == PEER_BULK)
        address_tune_bulk(fd);
    snprintf(authority, sizeof authority, v6 ? "[%.255s]:%u" : "%.255s:%u", address->host,
             address->port);
    struct introduction introduction = table_introduction(peers, address->node);
    introduction.hello.is_guess = link->dialler.is_guess;
    struct http2 *http2 = http2_dial(&introduction.hello, link->channel, authority,
                                     peers->tls != NULL, peers->secret, &http2_events, link);
    http2_introduce(http2, &introduction);
    link->connection =
        connection_new(&peers->connections, fd, tls_new(peers->tls, fd, address->host), http2,
                       &connection_events, link);
    if (link->channel == PEER_BULK)
        connection_set_bulk(link->connection);
    connection_set_deadline(link->connection, address_timeout_ms(fd, INTRODUCE_MS));
    connection_flush(link->connection);
}

static void on_failed(void *context, const char *why)
{
    log_unreachable(context, why);
}

static void on_stalled(void *context)
{
    struct link *link = context;

    if (link->token == 0) // otherwise the node has answered, and the owner decides
        link_restart(link);
}

static void on_closed(void *context)
{
    struct link *link = context;

    peer_link_closed(link->peer);
}

static const struct dialler_events dialler_events = {
    .connected = on_connected,
    .failed = on_failed,
    .closed = on_closed,
    .stalled = on_stalled,
};

// ---- Lifecycle ---------------------------------------------------------------------------------

void link_init(struct link *link, struct peer *peer, enum peer_channel channel)
{
    link->peer = peer;
    link->channel = channel;
    dialler_init(&link->dialler, peer->peers->connections.loop, &peer->address, &dialler_events,
                 link);
    dialler_start(&link->dialler);
}

void link_restart(struct link *link)
{
    say_goodbye(link);
    dialler_start(&link->dialler);
}

void link_remove(struct link *link)
{
    say_goodbye(link);
    dialler_close(&link->dialler);
}

void link_close(struct link *link, uint64_t linger_ms)
{
    dialler_close(&link->dialler);
    if (link->connection == NULL)
        return;
    connection_end(link->connection, link->up && link->channel == PEER_CONTROL ? linger_ms : 0);
    forget(link);
}

// ---- Sending -----------------------------------------------------------------------------------

static void drop(struct link *link)
{
    link->dropped++;
    if (link->dropped_logged_ms != 0 && now(link) < link->dropped_logged_ms + LOG_AGAIN_MS)
        return;
    log_write(LOG_WARNING, "messages to another node are dropped: the send queue is full",
              "node=%u channel=%s dropped=%" PRIu64, link->peer->address.node,
              channel_name(link->channel), link->dropped);
    link->dropped = 0;
    link->dropped_logged_ms = now(link);
}

bool link_send(struct link *link, const void *data, size_t length)
{
    if (!link->up)
        return false;
    if (link_queued(link) + length > queue_limits[link->channel]) {
        drop(link);
        return false;
    }
    connection_send(link->connection, data, length);
    return true;
}

void link_flush(struct link *link)
{
    if (link->up)
        connection_flush(link->connection);
}

size_t link_queued(const struct link *link)
{
    return link->up ? connection_queued(link->connection) : 0;
}
