// SPDX-License-Identifier: Apache-2.0
// Fuzz target: the tunnel between TLS and a protocol, after the handshake. The input is a script
// for both sides: which one sends, reads or closes, how much, and in which pieces the client's
// bytes arrive. Each side must receive only what the other has sent, in order. The tunnel may
// buffer at most one read in each direction, and must finish once both sides have closed.
#include <errno.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "api/http/tunnel.h"
#include "tests/lib/scratch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { ACTS_MAX = 64, UNIT = 509, TURNS_MAX = 4096 };

enum act {
    CLIENT_SAYS,
    CLIENT_HEARS,
    CLIENT_HAS_SAID_ALL,
    CLIENT_BREAKS_OFF,
    CLIENT_CHANGES_KEYS,
    CLIENT_STAMMERS, // sends bytes that are not a valid TLS record
    PROTOCOL_SAYS,
    PROTOCOL_HEARS,
    PROTOCOL_HAS_SAID_ALL,
    PROTOCOL_LEAVES,
    BYTES_ARRIVE, // some of the client's bytes reach the tunnel
    TUNNEL_TURNS,
    ACT_COUNT
};

// ---- One-time setup ----------------------------------------------------------------------------

struct stage {
    char directory[SCRATCH_PATH_MAX];
    char certificate[SCRATCH_PATH_MAX + 16];
    char key[SCRATCH_PATH_MAX + 16];
    struct tls_context *context;
    gnutls_certificate_credentials_t trust;
};

static struct stage stage;

static void clear_stage(void)
{
    unlink(stage.certificate);
    unlink(stage.key);
    rmdir(stage.directory);
}

static void write_file(const char *path, gnutls_datum_t *text)
{
    FILE *file = fopen(path, "w");

    ASSERT(file != NULL);
    ASSERT(fwrite(text->data, 1, text->size, file) == text->size);
    ASSERT(fclose(file) == 0);
    gnutls_free(text->data);
}

static void write_certificate(void)
{
    gnutls_x509_privkey_t key;
    gnutls_x509_crt_t certificate;
    gnutls_datum_t text;

    gnutls_x509_privkey_init(&key);
    gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA,
                                 GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
    gnutls_x509_crt_init(&certificate);
    gnutls_x509_crt_set_version(certificate, 3);
    gnutls_x509_crt_set_serial(certificate, "\1", 1);
    gnutls_x509_crt_set_activation_time(certificate, time(NULL) - 3600);
    gnutls_x509_crt_set_expiration_time(certificate, time(NULL) + 365 * 86400);
    gnutls_x509_crt_set_key(certificate, key);
    ASSERT(gnutls_x509_crt_sign2(certificate, certificate, key, GNUTLS_DIG_SHA256, 0) == 0);
    ASSERT(gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_PEM, &text) == 0);
    write_file(stage.certificate, &text);
    ASSERT(gnutls_x509_privkey_export2(key, GNUTLS_X509_FMT_PEM, &text) == 0);
    write_file(stage.key, &text);
    gnutls_x509_crt_deinit(certificate);
    gnutls_x509_privkey_deinit(key);
}

static void set_stage(void)
{
    struct tls_settings settings = {
        .certificate = stage.certificate, .key = stage.key, .protocol = "letters"};
    struct failure failure;

    if (stage.context != NULL)
        return;
    scratch_make(stage.directory);
    snprintf(stage.certificate, sizeof stage.certificate, "%s/certificate", stage.directory);
    snprintf(stage.key, sizeof stage.key, "%s/key", stage.directory);
    write_certificate();
    atexit(clear_stage);
    ASSERT(tls_context_open(&settings, NULL, &stage.context, &failure) == ERROR_OK);
    ASSERT(gnutls_certificate_allocate_credentials(&stage.trust) == 0);
}

// ---- One run -----------------------------------------------------------------------------------

// The bytes sent and received in one direction. The value of each byte follows from its offset.
struct speech {
    size_t said;
    size_t heard;
};

struct play {
    struct tunnel tunnel;
    gnutls_session_t client;
    int wire;           // the client's socket; -1 once it is closed
    int inner;          // the protocol's socket
    struct buffer sent; // bytes that the client has sent and that have not arrived yet
    struct speech up;
    struct speech down;
};

static ssize_t push(gnutls_transport_ptr_t transport, const void *data, size_t length)
{
    struct play *play = transport;

    buffer_append(&play->sent, data, length);
    return (ssize_t)length;
}

static ssize_t pull(gnutls_transport_ptr_t transport, void *into, size_t size)
{
    const struct play *play = transport;
    ssize_t got = recv(play->wire, into, size, MSG_DONTWAIT);

    if (got < 0)
        gnutls_transport_set_errno(play->client, errno);
    return got;
}

static void arrive(struct play *play, size_t most)
{
    size_t length = play->sent.length < most ? play->sent.length : most;

    if (play->wire < 0 || length == 0)
        return;
    ssize_t done = send(play->wire, play->sent.data, length, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (done <= 0)
        return;
    play->sent.length -= (size_t)done;
    memmove(play->sent.data, play->sent.data + done, play->sent.length);
}

static void shake_hands(struct play *play)
{
    enum tls_step step = TLS_WANTS_READ;
    int code = GNUTLS_E_AGAIN;

    for (int i = 0; i < 20 && (step != TLS_DONE || code != 0); i++) {
        code = code != 0 ? gnutls_handshake(play->client) : 0;
        arrive(play, SIZE_MAX);
        step = step != TLS_DONE ? tls_handshake(play->tunnel.tls) : step;
    }
    ASSERT(step == TLS_DONE && code == 0);
}

static void open_play(struct play *play)
{
    int wire[2], inner[2];

    ASSERT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, wire) == 0);
    ASSERT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, inner) == 0);
    play->wire = wire[1];
    play->inner = inner[1];
    play->tunnel.fd[TUNNEL_WIRE] = wire[0];
    play->tunnel.fd[TUNNEL_INNER] = inner[0];
    play->tunnel.tls = tls_new(stage.context, wire[0], NULL);
    ASSERT(gnutls_init(&play->client, GNUTLS_CLIENT | GNUTLS_NONBLOCK) == 0);
    ASSERT(gnutls_set_default_priority(play->client) == 0);
    gnutls_credentials_set(play->client, GNUTLS_CRD_CERTIFICATE, stage.trust);
    gnutls_transport_set_ptr(play->client, play);
    gnutls_transport_set_push_function(play->client, push);
    gnutls_transport_set_pull_function(play->client, pull);
    shake_hands(play);
}

static void leave(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

static void compose(uint8_t *letters, size_t length, const struct speech *speech)
{
    for (size_t i = 0; i < length; i++)
        letters[i] = (uint8_t)((speech->said + i) % 251);
}

static void compare(const uint8_t *letters, ssize_t got, struct speech *speech)
{
    for (ssize_t i = 0; i < got; i++)
        ASSERT(letters[i] == (speech->heard + (size_t)i) % 251);
    speech->heard += got > 0 ? (size_t)got : 0;
    ASSERT(speech->heard <= speech->said);
}

// Sends `length` bytes from one side. A failed send counts as nothing sent.
static void say(struct play *play, bool client, size_t length)
{
    uint8_t letters[256 * UNIT];
    struct speech *speech = client ? &play->up : &play->down;

    compose(letters, length, speech);
    ssize_t done = client ? gnutls_record_send(play->client, letters, length)
                          : send(play->inner, letters, length, MSG_DONTWAIT | MSG_NOSIGNAL);
    speech->said += done > 0 ? (size_t)done : 0;
}

// TLS's own messages can come between the data. GnuTLS returns GNUTLS_E_AGAIN after each, so retry.
static ssize_t hear_client(struct play *play, uint8_t *letters, size_t length)
{
    ssize_t got = GNUTLS_E_AGAIN;

    for (int i = 0; i < 4 && got == GNUTLS_E_AGAIN; i++)
        got = gnutls_record_recv(play->client, letters, length);
    return got;
}

static void hear(struct play *play, bool client, size_t length)
{
    uint8_t letters[256 * UNIT];

    ssize_t got = client ? hear_client(play, letters, length)
                         : recv(play->inner, letters, length, MSG_DONTWAIT);
    compare(letters, got, client ? &play->down : &play->up);
}

// Runs one iteration of the loop in relay.c. Returns whether there was work to do.
static bool turn(struct play *play)
{
    static uint8_t scratch[TUNNEL_SCRATCH_BYTES];
    struct tunnel *tunnel = &play->tunnel;
    bool done = false;

    for (enum tunnel_end end = 0; end < TUNNEL_ENDS && !tunnel->over; end++) {
        uint32_t waits_for = tunnel_waits_for(tunnel, end);
        struct pollfd polled = {.fd = tunnel->fd[end], .events = (short)waits_for};
        if (waits_for == 0 || poll(&polled, 1, 0) <= 0)
            continue;
        tunnel_carry(tunnel, end, (uint32_t)polled.revents, scratch);
        done = true;
    }
    ASSERT(tunnel->up.length <= TUNNEL_SCRATCH_BYTES &&
           tunnel->down.length <= TUNNEL_SCRATCH_BYTES);
    return done;
}

static void act(struct play *play, enum act act, size_t much)
{
    static const uint8_t noise[256] = {0x17, 3, 3, 0, 9, 'n', 'o', 'i', 's', 'e'};

    switch (act) {
    case CLIENT_SAYS:
    case PROTOCOL_SAYS:
        say(play, act == CLIENT_SAYS, much * UNIT);
        break;
    case CLIENT_HEARS:
    case PROTOCOL_HEARS:
        hear(play, act == CLIENT_HEARS, much * UNIT);
        break;
    case CLIENT_HAS_SAID_ALL:
        gnutls_bye(play->client, GNUTLS_SHUT_WR);
        break;
    case CLIENT_BREAKS_OFF:
        leave(&play->wire);
        break;
    case CLIENT_CHANGES_KEYS:
        gnutls_session_key_update(play->client, much % 2 == 0 ? 0 : GNUTLS_KU_PEER);
        break;
    case CLIENT_STAMMERS:
        buffer_append(&play->sent, noise, much);
        break;
    case PROTOCOL_HAS_SAID_ALL:
        shutdown(play->inner, SHUT_WR);
        break;
    case PROTOCOL_LEAVES:
        leave(&play->inner);
        break;
    case BYTES_ARRIVE:
        arrive(play, much * much);
        break;
    case TUNNEL_TURNS:
    case ACT_COUNT:
        turn(play);
        break;
    }
}

// Closes both sides, checks that the tunnel finishes without waiting for them, and frees the run.
static void close_play(struct play *play)
{
    leave(&play->inner);
    leave(&play->wire);
    for (int i = 0; i < TURNS_MAX && !play->tunnel.over; i++)
        ASSERT(turn(play) || play->tunnel.over);
    ASSERT(play->tunnel.over);
    gnutls_deinit(play->client);
    tunnel_deinit(&play->tunnel);
    tls_free(play->tunnel.tls);
    close(play->tunnel.fd[TUNNEL_WIRE]);
    close(play->tunnel.fd[TUNNEL_INNER]);
    buffer_deinit(&play->sent);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct play play = {0};

    set_stage();
    open_play(&play);
    for (size_t i = 0; i + 1 < size && i < 2 * ACTS_MAX && !play.tunnel.over; i += 2)
        act(&play, (enum act)(data[i] % ACT_COUNT), data[i + 1]);
    close_play(&play);
    return 0;
}
