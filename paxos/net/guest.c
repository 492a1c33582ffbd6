// SPDX-License-Identifier: Apache-2.0
// Inbound connections: see the header. A `struct guest` is freed when its connection ends. It is
// never used after a call to a port, because the port may end it.
#include "paxos/net/guest.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/memory.h"

// ---- Pending connections -----------------------------------------------------------------------

static void remove_pending(struct guest *guest)
{
    TAILQ_REMOVE(&guest->peers->pending, guest, link);
    guest->peers->pending_count--;
    guest->stranger = false;
}

// Any host can connect, so these log lines are rate-limited.
static void log_trouble(const struct guest *guest, const char *why)
{
    struct peers *peers = guest->peers;
    char quoted[LOG_QUOTED_MAX];

    peers->trouble++;
    if (peers->trouble_logged_ms != 0 &&
        table_now(peers) < peers->trouble_logged_ms + LOG_AGAIN_MS / 10)
        return;
    log_write(LOG_WARNING, "closed an inbound connection on the peer port",
              "address=%s reason=%s count=%u", guest->address, log_quote(quoted, why),
              peers->trouble);
    peers->trouble = 0;
    peers->trouble_logged_ms = table_now(peers);
}

// ---- Closing -----------------------------------------------------------------------------------

// Frees an inbound connection whose socket is closed or ending. Returns whether it was a peer's
// accepted control connection.
static bool forget(struct guest *guest)
{
    struct peer *peer = guest->peer;
    bool settled = peer != NULL && peer->guests[guest->channel] == guest;
    bool control = settled && guest->channel == PEER_CONTROL;

    if (settled)
        peer->guests[guest->channel] = NULL;
    if (guest->stranger)
        remove_pending(guest);
    free(guest);
    if (control)
        peer_changed(peer);
    return control;
}

static void end(struct guest *guest, uint64_t linger_ms)
{
    connection_end(guest->connection, linger_ms);
    forget(guest);
}

static void on_lost(void *context, enum loss how, const char *why)
{
    struct guest *guest = context;
    struct peer *peer = guest->peer;

    if (how == LOSS_BROKEN || how == LOSS_LATE)
        log_trouble(guest, why);
    if (forget(guest) && how == LOSS_GONE)
        peer_gone(peer);
}

static void on_refused(void *context, const char *sentence)
{
    struct guest *guest = context;
    struct peer *peer = guest->peer;

    end(guest, LINGER_MS);
    peer_note_refusal(peer, sentence, false);
}

void guest_refuse(struct guest *guest, const char *sentence)
{
    struct peer *peer = guest->peer;

    if (peer == NULL)
        log_trouble(guest, sentence);
    session_refuse(connection_session(guest->connection), sentence);
    end(guest, LINGER_MS);
    if (peer != NULL)
        peer_note_refusal(peer, sentence, true);
}

static void end_all(struct guest *guest, bool goodbye, uint64_t linger_ms)
{
    if (guest == NULL)
        return;
    if (goodbye)
        session_goodbye(connection_session(guest->connection));
    end(guest, linger_ms);
}

void guests_end(struct peers *peers, bool goodbye, uint64_t linger_ms)
{
    while (!TAILQ_EMPTY(&peers->pending))
        end_all(TAILQ_FIRST(&peers->pending), goodbye, linger_ms);
    for (size_t i = 0; i < peers->count; i++) {
        for (int channel = 0; channel < PEER_CHANNELS; channel++)
            end_all(peers->table[i]->guests[channel], goodbye, linger_ms);
    }
}

void guests_end_of(struct peers *peers, uint16_t node)
{
    const struct peer *peer = table_peer(peers, node);
    struct guest *guest = TAILQ_FIRST(&peers->pending);

    while (guest != NULL) {
        struct guest *next = TAILQ_NEXT(guest, link);
        if (guest->token != 0 && guest->node == node)
            end_all(guest, true, LINGER_MS);
        guest = next;
    }
    for (int channel = 0; peer != NULL && channel < PEER_CHANNELS; channel++)
        end_all(peer->guests[channel], true, LINGER_MS);
}

// ---- Handshake ---------------------------------------------------------------------------------

// Asks the owner whether to accept the hello. There is no deadline for its answer.
static void ask(struct guest *guest, const struct hello *hello,
                void (*port)(void *context, uint64_t token, const struct hello *hello))
{
    struct peers *peers = guest->peers;

    connection_set_deadline(guest->connection, 0);
    guest->token = ++peers->tokens;
    port(peers->ports.context, guest->token, hello);
}

// Whether the sender is not a known peer, or has a peer's number but a new, empty directory.
static bool is_new(const struct guest *guest, const struct hello *hello)
{
    const struct peer *peer = guest->peer;
    struct hello known = {0};

    if (peer == NULL)
        return hello->node == 0 || hello->node != guest->peers->hello.node;
    memcpy(known.known, peer->address.incarnation, sizeof known.known);
    return hello_expects_other_disk(hello, &known);
}

// Whether the hello goes to the `stranger` port: it cannot be accepted as it is, but may matter to
// the owner.
static bool is_unknown_peer(const struct guest *guest, const struct hello *hello)
{
    const struct peers *peers = guest->peers;

    return peers->ports.stranger != NULL &&
           (peers->hello.node == 0 || hello_expects_other_number(&peers->hello, hello) ||
            hello_expects_other_disk(&peers->hello, hello) || is_new(guest, hello));
}

// Whether a peer dials a node that used to have this address: one that has left, or whose address
// is unknown here. The peer will learn of the change and close the connection.
static bool seeks_former_node(const struct guest *guest, const struct hello *hello)
{
    const struct peers *peers = guest->peers;
    const struct peer *sought = table_peer(peers, hello->to);

    return guest->peer != NULL && hello->to != peers->hello.node &&
           (sought == NULL || sought->address.port == 0);
}

static void on_hello(void *context, enum peer_channel channel,
                     const struct introduction *introduction)
{
    struct guest *guest = context;
    struct peers *peers = guest->peers;
    const struct hello *hello = &introduction->hello;
    char sentence[SENTENCE_MAX];

    guest->peer = table_peer(peers, hello->node);
    guest->channel = channel;
    guest->node = hello->node;
    guest->run = hello->run;
    guest->serial = introduction->serial;
    if (!hello_is_compatible(&peers->hello, peers->secret != NULL, introduction, sentence)) {
        guest_refuse(guest, sentence);
        return;
    }
    if (is_unknown_peer(guest, hello)) {
        guest->peer = NULL;
        ask(guest, hello, peers->ports.stranger);
        return;
    }
    if (seeks_former_node(guest, hello)) {
        guest->peer = NULL;
        connection_set_deadline(guest->connection, 0);
        return;
    }
    if (!hello_check_nodes(&peers->hello, hello, guest->peer != NULL ? hello->node : 0, sentence)) {
        guest_refuse(guest, sentence);
        return;
    }
    if (channel == PEER_BULK)
        connection_set_bulk(guest->connection);
    ask(guest, hello, peers->ports.hello);
}

// Whether `guest` was dialled before `other`, as far as that is known.
static bool is_older(const struct guest *guest, const struct guest *other)
{
    if (guest->run == other->run)
        return guest->serial < other->serial;
    return guest->number < other->number;
}

void guest_accept(struct guest *guest)
{
    struct peer *peer = guest->peer;
    struct guest **current = &peer->guests[guest->channel];

    guest->token = 0;
    if (*current != NULL && is_older(guest, *current)) {
        end(guest, LINGER_MS);
        return;
    }
    end_all(*current, true, LINGER_MS);
    remove_pending(guest);
    *current = guest;
    struct introduction introduction = table_introduction(guest->peers, peer->address.node);
    session_introduce(connection_session(guest->connection), &introduction);
    connection_wake(guest->connection);
    peer_established(peer, guest->channel);
    for (int channel = 0; channel < PEER_CHANNELS; channel++)
        dialler_hurry(&peer->links[channel].dialler);
}

static void on_frame(void *context, const void *data, size_t length)
{
    struct guest *guest = context;
    struct peers *peers = guest->peers;

    peers->ports.receive(peers->ports.context, guest->peer->address.node, guest->channel, data,
                         length);
}

static void on_nothing(void *context)
{
    (void)context;
}

static const struct session_events session_events = {
    .hello = on_hello,
    .frame = on_frame,
    .refused = on_refused,
};

static const struct connection_events connection_events = {
    .iteration = on_nothing,
    .lost = on_lost,
};

void guest_arrived(struct peers *peers, int fd)
{
    struct guest *guest = memory_zalloc(sizeof *guest);

    address_tune(fd, peers->silence_ms);
    address_of_peer(fd, guest->address);
    guest->peers = peers;
    guest->number = ++peers->guests;
    struct session *session = session_accept(&peers->hello, peers->secret, &session_events, guest);
    guest->connection = connection_new(&peers->connections, fd, tls_new(peers->tls, fd, NULL),
                                       session, &connection_events, guest);
    connection_set_deadline(guest->connection, INTRODUCE_MS);
    guest->stranger = true;
    TAILQ_INSERT_TAIL(&peers->pending, guest, link);
    if (++peers->pending_count > PENDING_INBOUND_MAX) {
        struct guest *oldest = TAILQ_FIRST(&peers->pending);
        log_trouble(oldest, "too many connections are waiting for their handshake");
        end(oldest, 0);
    }
}
