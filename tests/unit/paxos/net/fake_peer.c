// SPDX-License-Identifier: Apache-2.0
// A fake peer that the test drives by hand: see the header.
#include "tests/unit/paxos/net/fake_peer.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/memory.h"
#include "paxos/net/frame.h"
#include "tests/unit/cmocka_test.h"

enum { DATA = 0, HEADERS = 1, SETTINGS = 4, ACK = 1, END_STREAM = 1, END_HEADERS = 4 };

struct fake_peer *fake_peer_of(struct party *party, int fd)
{
    struct fake_peer *fake_peer = memory_zalloc(sizeof *fake_peer);

    fake_peer->party = party;
    fake_peer->fd = fd;
    fcntl(fd, F_SETFL, O_NONBLOCK);
    return fake_peer;
}

struct fake_peer *fake_peer_new(struct party *party, uint16_t node)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(party->members[node].self.port),
                                  .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(fd >= 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    return fake_peer_of(party, fd);
}

void fake_peer_free(struct fake_peer *fake_peer)
{
    close(fake_peer->fd);
    buffer_deinit(&fake_peer->out);
    buffer_deinit(&fake_peer->in);
    free(fake_peer);
}

void fake_peer_http2(struct fake_peer *fake_peer, uint8_t type, uint8_t flags, uint32_t stream,
                     const void *payload, size_t length)
{
    struct buffer *out = &fake_peer->out;

    buffer_u8(out, (uint8_t)(length >> 16));
    buffer_u8(out, (uint8_t)(length >> 8));
    buffer_u8(out, (uint8_t)length);
    buffer_u8(out, type);
    buffer_u8(out, flags);
    buffer_u32(out, htonl(stream));
    buffer_append(out, payload, length);
}

void fake_peer_preface(struct fake_peer *fake_peer)
{
    buffer_text(&fake_peer->out, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    fake_peer_http2(fake_peer, SETTINGS, 0, 0, NULL, 0);
}

// HPACK: a literal that is not indexed, whose name is in the static table.
static void put_literal(struct buffer *block, uint8_t name, const char *value)
{
    buffer_u8(block, name);
    buffer_u8(block, (uint8_t)strlen(value));
    buffer_text(block, value);
}

void fake_peer_request(struct fake_peer *fake_peer, uint32_t stream, const char *method,
                       const char *path, bool ends)
{
    struct buffer block = {0};

    put_literal(&block, 1, "node");
    put_literal(&block, 2, method);
    put_literal(&block, 4, path);
    buffer_u8(&block, 0x86); // scheme http
    fake_peer_http2(fake_peer, HEADERS, END_HEADERS | (ends ? END_STREAM : 0), stream, block.data,
                    block.length);
    buffer_deinit(&block);
}

void fake_peer_frame(struct fake_peer *fake_peer, uint8_t type, const void *body, size_t length,
                     int damaged)
{
    struct buffer frame = {0};

    frame_seal(buffer_reserve(&frame, FRAME_HEADER_BYTES), type, body, length);
    frame.length += FRAME_HEADER_BYTES;
    buffer_append(&frame, body, length);
    if (damaged >= 0)
        frame.data[damaged] ^= 0x10;
    fake_peer_http2(fake_peer, DATA, 0, 1, frame.data, frame.length);
    buffer_deinit(&frame);
}

void fake_peer_hello(struct fake_peer *fake_peer, const struct introduction *introduction)
{
    struct buffer body = {0};

    hello_encode(&body, introduction);
    fake_peer_frame(fake_peer, FRAME_HELLO, body.data, body.length, -1);
    buffer_deinit(&body);
}

static void send_some(struct fake_peer *fake_peer)
{
    ssize_t done = send(fake_peer->fd, fake_peer->out.data, fake_peer->out.length,
                        MSG_NOSIGNAL | MSG_DONTWAIT);

    if (done < 0 && errno != EAGAIN)
        fake_peer->ended = true;
    if (done <= 0)
        return;
    fake_peer->out.length -= (size_t)done;
    memmove(fake_peer->out.data, fake_peer->out.data + done, fake_peer->out.length);
}

// The node sends its SETTINGS first, and listens only to a peer that has acknowledged them.
static void answer_settings(struct fake_peer *fake_peer)
{
    if (fake_peer->answered || fake_peer->in.length < 4 || fake_peer->in.data[3] != SETTINGS)
        return;
    fake_peer->answered = true;
    fake_peer_http2(fake_peer, SETTINGS, ACK, 0, NULL, 0);
    send_some(fake_peer);
}

void fake_peer_listen(struct fake_peer *fake_peer)
{
    uint8_t piece[4096];
    ssize_t got;

    if (fake_peer->ended)
        return;
    while ((got = recv(fake_peer->fd, piece, sizeof piece, MSG_DONTWAIT)) > 0)
        buffer_append(&fake_peer->in, piece, (size_t)got);
    if (got == 0 || errno != EAGAIN) {
        fake_peer->ended = true;
        fake_peer->reset = got != 0;
    }
    answer_settings(fake_peer);
}

void fake_peer_send(struct fake_peer *fake_peer)
{
    while (fake_peer->out.length > 0 && !fake_peer->ended) {
        send_some(fake_peer);
        fake_peer_listen(fake_peer);
        party_turn(fake_peer->party);
    }
    buffer_clear(&fake_peer->out);
}

static bool has_ended(struct fake_peer *fake_peer)
{
    fake_peer_listen(fake_peer);
    return fake_peer->ended;
}

static bool has_answered(struct fake_peer *fake_peer)
{
    fake_peer_listen(fake_peer);
    return fake_peer->answered;
}

void fake_peer_await_settings(struct fake_peer *fake_peer)
{
    WAIT_FOR(fake_peer->party, has_answered(fake_peer));
}

void fake_peer_await_end(struct fake_peer *fake_peer)
{
    WAIT_FOR(fake_peer->party, has_ended(fake_peer));
}

static bool has_text(struct fake_peer *fake_peer, const char *text)
{
    fake_peer_listen(fake_peer);
    return fake_peer->in.length > 0 &&
           memmem(fake_peer->in.data, fake_peer->in.length, text, strlen(text)) != NULL;
}

void fake_peer_await_text(struct fake_peer *fake_peer, const char *text)
{
    WAIT_FOR(fake_peer->party, has_text(fake_peer, text));
}
