// SPDX-License-Identifier: Apache-2.0
// Each question has a connection of its own. Also implements peers_inquire and peers_end_inquiries.
#include "paxos/net/question.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "paxos/net/peers.h"

// A later release may append to the answer, but must keep this beginning.
#define ANSWER_START "standing "

enum { ANSWER_NUMBERS = 9, FLAG_ASKS = 1, FLAG_HAS_DATA = 2 };

struct inquiry {
    struct peers *peers;
    struct inquiry *next;
    size_t key;
    uint64_t pause_ms;
    char host[HOST_MAX];
    struct peer_address address; // its `host` points to `host` above
    struct dialler dialler;
    struct connection *connection; // NULL: dialling or pausing
    uv_timer_t deadline;           // a listener that speaks HTTP/2 has no deadline of its own
};

// ---- The answer --------------------------------------------------------------------------------

bool question_is(const struct hello *hello)
{
    return hello->node == 0 && hello->address.port == 0 && hello_has_no_cluster(hello);
}

void question_answer(struct peers *peers, char sentence[SENTENCE_MAX])
{
    struct standing own = {.kind = STANDING_NEW, .node = peers->hello.node};

    if (peers->ports.standing != NULL)
        peers->ports.standing(peers->ports.context, &own);
    snprintf(sentence, SENTENCE_MAX,
             ANSWER_START "%x %" PRIx64 " %" PRIx64 " %x %x %" PRIx64 " %" PRIx64 " %x %x",
             (unsigned)own.kind, bytes_get_u64_be(own.cluster), bytes_get_u64_be(own.cluster + 8),
             (unsigned)own.node, (unsigned)own.members, own.since_ms, own.list,
             (own.asks ? FLAG_ASKS : 0u) | (own.has_data ? FLAG_HAS_DATA : 0u),
             (unsigned)own.adopted_epoch);
}

static struct standing parse(const char *sentence)
{
    const struct standing unknown = {.kind = STANDING_UNKNOWN};
    uint64_t numbers[ANSWER_NUMBERS];

    if (strncmp(sentence, ANSWER_START, strlen(ANSWER_START)) != 0)
        return unknown;
    sentence += strlen(ANSWER_START);
    for (size_t i = 0; i < ANSWER_NUMBERS; i++) {
        char *end;
        numbers[i] = strtoull(sentence, &end, 16);
        if (end == sentence)
            return unknown;
        sentence = end;
    }
    if (numbers[0] < STANDING_NEW || numbers[0] > STANDING_SERVING)
        return unknown;
    struct standing standing = {.kind = (enum standing_kind)numbers[0],
                                .node = (uint16_t)numbers[3],
                                .members = (uint16_t)numbers[4],
                                .since_ms = numbers[5],
                                .list = numbers[6],
                                .asks = (numbers[7] & FLAG_ASKS) != 0,
                                .has_data = (numbers[7] & FLAG_HAS_DATA) != 0,
                                .adopted_epoch = (uint32_t)numbers[8]};
    bytes_put_u64_be(standing.cluster, numbers[1]);
    bytes_put_u64_be(standing.cluster + 8, numbers[2]);
    return standing;
}

// ---- Asking ------------------------------------------------------------------------------------

static void hang_up(struct inquiry *inquiry)
{
    uv_timer_stop(&inquiry->deadline);
    if (inquiry->connection != NULL)
        connection_end(inquiry->connection, 0);
    inquiry->connection = NULL;
}

// The port comes last, because it may end the inquiry.
static void conclude(struct inquiry *inquiry, struct standing standing)
{
    const struct peers_ports *ports = &inquiry->peers->ports;

    hang_up(inquiry);
    dialler_wait(&inquiry->dialler, inquiry->pause_ms);
    ports->answer(ports->context, inquiry->key, &standing);
}

static void on_refused(void *context, const char *sentence)
{
    struct inquiry *inquiry = context;
    struct standing standing = parse(sentence);

    if (inquiry->peers->secret == NULL && strstr(sentence, HELLO_NO_SECRET) != NULL)
        standing.kind = STANDING_GUARDED;
    conclude(inquiry, standing);
}

// No node accepts a question.
static void on_hello(void *context, enum peer_channel channel,
                     const struct introduction *introduction)
{
    (void)channel;
    (void)introduction;
    conclude(context, (struct standing){.kind = STANDING_UNKNOWN});
}

static void on_failed(void *context, const char *why)
{
    (void)why;
    conclude(context, (struct standing){.kind = STANDING_SILENT});
}

static void on_lost(void *context, enum loss how, const char *why)
{
    struct inquiry *inquiry = context;

    (void)how;
    inquiry->connection = NULL;
    on_failed(inquiry, why);
}

static void on_deadline(uv_timer_t *deadline)
{
    on_failed(deadline->data, "");
}

// The end of a TLS handshake wakes the connection. The question is queued by then.
static void on_woken(void *context)
{
    (void)context;
}

// The HTTP/2 layer passes a dialler no frames.
static const struct http2_events http2_events = {.hello = on_hello, .refused = on_refused};
static const struct connection_events connection_events = {.iteration = on_woken, .lost = on_lost};

static void on_connected(void *context, int fd)
{
    struct inquiry *inquiry = context;
    struct peers *peers = inquiry->peers;
    struct introduction question = {.hello = {.protocol = PEER_PROTOCOL,
                                              .format = peers->hello.format,
                                              .newest_format = peers->hello.newest_format}};
    char authority[HOST_PORT_MAX];

    address_tune(fd, peers->silence_ms);
    host_port_text(inquiry->host, inquiry->address.port, authority);
    struct http2 *http2 = http2_dial(&question.hello, PEER_CONTROL, authority, peers->tls != NULL,
                                     peers->secret, &http2_events, inquiry);
    http2_introduce(http2, &question);
    inquiry->connection =
        connection_new(&peers->connections, fd, tls_new(peers->tls, fd, inquiry->host), http2,
                       &connection_events, inquiry);
    uv_timer_start(&inquiry->deadline, on_deadline, address_timeout_ms(fd, INTRODUCE_MS), 0);
    connection_flush(inquiry->connection);
}

static void on_deadline_closed(uv_handle_t *deadline)
{
    free(deadline->data);
}

static void on_closed(void *context)
{
    struct inquiry *inquiry = context;

    uv_close((uv_handle_t *)&inquiry->deadline, on_deadline_closed);
}

static const struct dialler_events dialler_events = {
    .connected = on_connected,
    .failed = on_failed,
    .closed = on_closed,
};

void peers_inquire(struct peers *peers, size_t key, const char *host, uint16_t port,
                   uint64_t pause_ms)
{
    struct inquiry *inquiry = memory_zalloc(sizeof *inquiry);

    *inquiry = (struct inquiry){.peers = peers,
                                .next = peers->inquiries,
                                .key = key,
                                .pause_ms = pause_ms,
                                .address = {.host = inquiry->host, .port = port}};
    snprintf(inquiry->host, sizeof inquiry->host, "%s", host);
    peers->inquiries = inquiry;
    uv_timer_init(peers->connections.loop, &inquiry->deadline);
    inquiry->deadline.data = inquiry;
    dialler_init(&inquiry->dialler, peers->connections.loop, &inquiry->address, &dialler_events,
                 inquiry);
    dialler_start(&inquiry->dialler);
}

void peers_end_inquiries(struct peers *peers)
{
    for (; peers->inquiries != NULL; peers->inquiries = peers->inquiries->next) {
        hang_up(peers->inquiries);
        dialler_close(&peers->inquiries->dialler);
    }
}
