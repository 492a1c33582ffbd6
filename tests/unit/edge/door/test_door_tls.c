// SPDX-License-Identifier: Apache-2.0
// Tests of TLS in front of a toy echo protocol. The protocol sends its input back when it receives
// LAST_LETTER or the input ends.
#include "tests/unit/api/check.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/assert.h"
#include "edge/clients/admission.h"
#include "edge/door/door_connections.h"
#include "tests/unit/paxos/net/certificates.h"

enum { PATIENCE_S = 60, LARGE = 3 << 20, PIECE = 10007, PLACES = 400, LAST_LETTER = 255 };

struct house {
    struct certificates certificates;
    struct frontend *frontend;
    struct door *door;
    struct tls_context *tls;
    gnutls_certificate_credentials_t trust;
    pthread_mutex_t lock; // for writing `subject`
    char subject[64];     // certificate subject of the last adopted connection
};

static void be_patient(int fd)
{
    struct timeval patience = {.tv_sec = PATIENCE_S};

    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
}

// ---- The protocol ------------------------------------------------------------------------------

struct guest {
    struct house *house;
    struct transport transport;
    struct buffer said;
    size_t repeated;
    bool ended; // no more input follows
};

static void hear(struct guest *guest)
{
    uint8_t *into = buffer_reserve(&guest->said, TRANSPORT_READ_LEAST);
    ssize_t got = transport_read(&guest->transport, into, TRANSPORT_READ_LEAST);

    guest->said.length += got > 0 ? (size_t)got : 0;
    guest->ended = got <= 0 && !transport_must_wait(got);
}

static bool has_answer(const struct guest *guest)
{
    const struct buffer *said = &guest->said;

    return guest->repeated < said->length &&
           (guest->ended || said->data[said->length - 1] == LAST_LETTER);
}

// Returns false if the client is gone.
static bool repeat(struct guest *guest)
{
    ssize_t done = transport_write(&guest->transport, guest->said.data + guest->repeated,
                                   guest->said.length - guest->repeated);

    guest->repeated += done > 0 ? (size_t)done : 0;
    return done > 0 || transport_must_wait(done);
}

// The thread that serves one connection. It reads only what poll reports, and also while a write is
// blocked. When a TLS client stops sending, its socket must show a hangup (hangup.h).
static void *answer(void *argument)
{
    struct guest *guest = argument;
    struct pollfd wire = {.fd = guest->transport.fd};

    buffer_append(&guest->said, guest->transport.early.data, guest->transport.early.length);
    while (!guest->ended || has_answer(guest)) {
        wire.events = (short)((guest->ended ? 0 : POLLIN) | (has_answer(guest) ? POLLOUT : 0));
        ASSERT(poll(&wire, 1, PATIENCE_S * 1000) == 1);
        if (!guest->ended && (wire.revents & ~POLLOUT) != 0)
            hear(guest);
        if (has_answer(guest) && !repeat(guest))
            break;
    }
    wire.events = POLLOUT;
    while (guest->transport.tls != NULL && !tls_bye(guest->transport.tls))
        ASSERT(poll(&wire, 1, PATIENCE_S * 1000) == 1);
    wire.events = POLLRDHUP;
    ASSERT(poll(&wire, 1, 0) == 1);
    struct admission *admission = guest->house->frontend->admission;
    struct client_address address = guest->transport.address;
    transport_deinit(&guest->transport);
    buffer_deinit(&guest->said);
    free(guest);
    admission_leave(admission, &address.any);
    return NULL;
}

static int judge(const char *bytes, size_t length)
{
    (void)bytes;
    (void)length;
    return FIRST_UNKNOWN + 1;
}

static void adopt(void *context, struct transport transport, int first)
{
    struct guest *guest = calloc(1, sizeof *guest);
    struct house *house = guest->house = context;
    pthread_t thread;

    (void)first;
    guest->transport = transport;
    pthread_mutex_lock(&house->lock);
    snprintf(house->subject, sizeof house->subject, "%s",
             transport.address.subject != NULL ? transport.address.subject : "nobody");
    pthread_mutex_unlock(&house->lock);
    ASSERT(pthread_create(&thread, NULL, answer, guest) == 0);
    pthread_detach(thread);
}

static void refuse(void *context, int fd, int first, enum error error)
{
    (void)context;
    (void)fd;
    (void)first;
    (void)error;
}

// ---- Setup -------------------------------------------------------------------------------------

static int open_house(void **state, uint64_t handshake_ms)
{
    struct house *house = calloc(1, sizeof *house);
    struct frontend_limits limits = {.connections = PLACES, .connections_per_address = PLACES};
    struct failure failure = {0};

    certificates_init(&house->certificates);
    certificates_make(&house->certificates, "localhost");
    struct tls_settings files = certificates_of(&house->certificates, 1);
    files.for_clients = true;
    files.protocol = "letters";
    assert_int_equal(tls_context_open(&files, NULL, &house->tls, &failure), ERROR_OK);
    struct door_settings settings = {
        .listen = "127.0.0.1:0",
        .protocols = {{.context = house, .judge = judge, .adopt = adopt, .refuse = refuse}},
        .protocol_count = 1,
        .silence_ms = 3600000,
        .tls = house->tls,
        .handshake_ms = handshake_ms,
        .handshakers = 2};
    pthread_mutex_init(&house->lock, NULL);
    house->frontend = frontend_start(&limits);
    assert_int_equal(door_start(&settings, house->frontend, &house->door, &failure), ERROR_OK);
    gnutls_certificate_allocate_credentials(&house->trust);
    assert_int_equal(
        gnutls_certificate_set_x509_trust_file(house->trust, files.authority, GNUTLS_X509_FMT_PEM),
        1);
    *state = house;
    return 0;
}

static int setup(void **state)
{
    return open_house(state, UINT64_MAX);
}

enum { HASTE_MS = 1000 };

static int setup_of_the_hasty(void **state)
{
    return open_house(state, HASTE_MS);
}

// Waits until the given number of connections is free. Closed connections must stop counting
// against the limit.
static void await_places(const struct house *house, int places)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const struct sockaddr *any = (const struct sockaddr *)(const void *)&address;
    int entered;

    for (int i = 0; i < PATIENCE_S * 100; i++) {
        for (entered = 0; admission_enter(house->frontend->admission, any) == ERROR_OK; entered++)
            continue;
        for (int left = 0; left < entered; left++)
            admission_leave(house->frontend->admission, any);
        if (entered == places)
            return;
        usleep(10000);
    }
    fail_msg("%d connections are free instead of %d", entered, places);
}

static int teardown(void **state)
{
    struct house *house = *state;

    await_places(house, PLACES);
    door_close(house->door);
    door_stop(house->door);
    tls_context_free(house->tls);
    gnutls_certificate_free_credentials(house->trust);
    frontend_stop(house->frontend);
    certificates_deinit(&house->certificates);
    free(house);
    return 0;
}

static int connect_to(const struct house *house)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(door_port(house->door)),
                                  .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    ASSERT(connect(fd, (const struct sockaddr *)(const void *)&address, sizeof address) == 0);
    be_patient(fd);
    return fd;
}

static gnutls_session_t greet(const struct house *house, int fd)
{
    gnutls_session_t session;

    assert_int_equal(gnutls_init(&session, GNUTLS_CLIENT), 0);
    gnutls_set_default_priority(session);
    gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, house->trust);
    gnutls_session_set_verify_cert(session, "localhost", 0);
    gnutls_transport_set_int(session, fd);
    assert_int_equal(gnutls_handshake(session), 0);
    return session;
}

// ---- Tests -------------------------------------------------------------------------------------

static void send_large(gnutls_session_t session)
{
    char piece[PIECE];

    for (size_t sent = 0; sent < LARGE; sent += sizeof piece) {
        for (size_t i = 0; i < sizeof piece; i++)
            piece[i] = (char)((sent + i) % 251);
        size_t length = LARGE - sent < sizeof piece ? LARGE - sent : sizeof piece;
        ASSERT(gnutls_record_send(session, piece, length) == (ssize_t)length);
    }
    ASSERT(gnutls_bye(session, GNUTLS_SHUT_WR) == 0);
}

// The reply starts only after all input has arrived, so first one direction stalls and then the
// other. The end of the input must reach the protocol.
static void half_closed_client_still_gets_the_reply(void **state)
{
    const struct house *house = *state;
    int fd = connect_to(house);
    gnutls_session_t session = greet(house, fd);
    unsigned char piece[PIECE];
    size_t length = 0;
    ssize_t got;

    send_large(session);
    while ((got = gnutls_record_recv(session, piece, sizeof piece)) > 0) {
        for (size_t i = 0; i < (size_t)got; i++, length++)
            assert_int_equal(piece[i], length % 251);
    }
    assert_int_equal(got, 0); // a clean TLS close, not a truncation
    assert_int_equal(length, LARGE);
    gnutls_deinit(session);
    close(fd);
}

// The client's socket stays open, and close_notify arrives in the same read as the data before it.
static void end_that_follows_data_is_reported(void **state)
{
    const struct house *house = *state;
    int fd = connect_to(house), on = 1, off = 0;
    gnutls_session_t session = greet(house, fd);
    char said[8] = "";

    setsockopt(fd, IPPROTO_TCP, TCP_CORK, &on, sizeof on);
    for (const char *letter = "abc"; *letter != '\0'; letter++)
        assert_int_equal(gnutls_record_send(session, letter, 1), 1);
    assert_int_equal(gnutls_bye(session, GNUTLS_SHUT_WR), 0);
    setsockopt(fd, IPPROTO_TCP, TCP_CORK, &off, sizeof off);
    assert_int_equal(gnutls_record_recv(session, said, sizeof said), 3);
    assert_string_equal(said, "abc");
    gnutls_deinit(session);
    close(fd);
}

static void aborted_connection_stops_counting_against_the_limit(void **state)
{
    const struct house *house = *state;

    for (int said = 0; said < 3; said++) {
        int fd = connect_to(house);
        gnutls_session_t session = greet(house, fd);
        for (int i = 0; i < said; i++)
            gnutls_record_send(session, "abc", 3);
        if (said == 2)
            ASSERT(send(fd, "no record", 9, 0) == 9);
        gnutls_deinit(session);
        close(fd);
    }
}

// The door waits for a client's first bytes, with or without TLS, even beyond the handshake
// timeout. It also waits for the first bytes after the handshake.
static void client_that_starts_late_is_served(void **state)
{
    const struct house *house = *state;
    char said[8] = "";
    int clear = connect_to(house), fd = connect_to(house);

    usleep((HASTE_MS + 100) * 1000);
    gnutls_session_t session = greet(house, fd);
    usleep(400000);
    assert_int_equal(gnutls_record_send(session, "a\xff", 2), 2);
    assert_int_equal(gnutls_record_recv(session, said, 1), 1);
    assert_int_equal(said[0], 'a');
    gnutls_deinit(session);
    close(fd);
    assert_int_equal(send(clear, "b\xff", 2, 0), 2);
    assert_int_equal(recv(clear, said, 1, 0), 1);
    assert_int_equal(said[0], 'b');
    close(clear);
}

static void unencrypted_client_passes_through(void **state)
{
    const struct house *house = *state;
    char said[8] = "";
    int fd = connect_to(house);

    assert_int_equal(send(fd, "abc", 3, 0), 3);
    shutdown(fd, SHUT_WR);
    assert_int_equal(recv(fd, said, sizeof said, MSG_WAITALL), 3);
    assert_string_equal(said, "abc");
    close(fd);
}

static void client_that_does_not_finish_the_handshake_is_dropped(void **state)
{
    const struct house *house = *state;
    char said[8];
    int fd = connect_to(house);

    assert_int_equal(send(fd, "\x16\x03", 2, 0), 2);
    assert_int_equal(recv(fd, said, sizeof said, 0), 0);
    close(fd);
}

// A reply proves that the protocol has adopted the connection, so the test can then read
// `house->subject`.
static void protocol_receives_the_subject_of_the_client_certificate(void **state)
{
    const struct house *house = *state;
    struct tls_settings own = certificates_of(&house->certificates, 2);
    static const char *const subjects[] = {"nobody", "CN=a node"};

    for (int i = 0; i < 2; i++) {
        uint8_t heard[2];
        int fd = connect_to(house);
        if (i == 1)
            assert_int_equal(gnutls_certificate_set_x509_key_file(house->trust, own.certificate,
                                                                  own.key, GNUTLS_X509_FMT_PEM),
                             0);
        gnutls_session_t session = greet(house, fd);
        assert_int_equal(gnutls_record_send(session, "a\xff", 2), 2);
        assert_int_equal(gnutls_record_recv(session, heard, 1), 1);
        assert_string_equal(house->subject, subjects[i]);
        gnutls_deinit(session);
        close(fd);
    }
}

// ---- Many clients and large transfers ----------------------------------------------------------

enum { CROWD = 300 };

struct greeting {
    uint8_t bytes[2048];
    size_t length;
};

static ssize_t keep(gnutls_transport_ptr_t transport, const void *data, size_t length)
{
    struct greeting *hello = transport;

    ASSERT(hello->length + length <= sizeof hello->bytes);
    memcpy(hello->bytes + hello->length, data, length);
    hello->length += length;
    return (ssize_t)length;
}

static ssize_t hear_nothing(gnutls_transport_ptr_t transport, void *into, size_t size)
{
    (void)transport;
    (void)into;
    (void)size;
    errno = EAGAIN;
    return -1;
}

// Returns the bytes of a ClientHello, which many connections can replay at no cost.
static struct greeting make_hello(const struct house *house)
{
    struct greeting hello = {0};
    gnutls_session_t session;

    assert_int_equal(gnutls_init(&session, GNUTLS_CLIENT | GNUTLS_NONBLOCK), 0);
    gnutls_set_default_priority(session);
    gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, house->trust);
    gnutls_transport_set_ptr(session, &hello);
    gnutls_transport_set_push_function(session, keep);
    gnutls_transport_set_pull_function(session, hear_nothing);
    assert_int_equal(gnutls_handshake(session), GNUTLS_E_AGAIN);
    gnutls_deinit(session);
    return hello;
}

// The test takes the place of a thread that is too busy to begin the handshake in its timeout.
static void handshake_that_has_waited_long_gets_its_whole_time(void **state)
{
    const struct house *house = *state;
    struct door_settings settings = {.protocols = {{.judge = judge}},
                                     .protocol_count = 1,
                                     .tls = house->tls,
                                     .handshake_ms = HASTE_MS,
                                     .handshakers = 1};
    struct door_log log = {0};
    struct door_connections *connections =
        door_connections_new(&settings, house->frontend, &log, NULL, NULL);
    struct greeting hello = make_hello(house);
    struct client_address address = {0};
    int pair[2];

    ASSERT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0);
    ASSERT(send(pair[0], hello.bytes, hello.length, 0) == (ssize_t)hello.length);
    admission_keep(house->frontend->admission, &address.any);
    door_connections_add(connections, (struct transport){.fd = pair[1]}, ERROR_OK, true);
    usleep(HASTE_MS * 1000);
    door_connections_serve(connections);
    assert_true(recv(pair[0], hello.bytes, sizeof hello.bytes, 0) > 0);
    assert_false(door_connections_are_settled(connections));
    door_connections_free(connections);
    close(pair[0]);
}

static const uint8_t letters[] = {'a', LAST_LETTER};

// After two unencrypted answers, all earlier clients have been accepted.
static void pass_door(const struct house *house)
{
    uint8_t heard[sizeof letters];

    for (int i = 0; i < 2; i++) {
        int fd = connect_to(house);
        ASSERT(send(fd, letters, sizeof letters, 0) == sizeof letters);
        ASSERT(recv(fd, heard, sizeof heard, MSG_WAITALL) == sizeof heard);
        close(fd);
    }
}

static void converse(gnutls_session_t session)
{
    uint8_t heard;

    ASSERT(gnutls_record_send(session, letters, sizeof letters) == sizeof letters);
    for (size_t length = 0; length < sizeof letters; length++)
        ASSERT(gnutls_record_recv(session, &heard, 1) == 1);
}

// Starts CROWD handshakes together, and returns how many are answered while one other client gets
// its reply. That client uses `session`, or connects without TLS if it is NULL. Returns CROWD if
// the handshakes were answered too quickly to measure.
static int measure_wait(const struct house *house, const struct greeting *hello,
                        gnutls_session_t session)
{
    struct pollfd crowd[CROWD];

    for (int i = 0; i < CROWD; i++)
        crowd[i] = (struct pollfd){.fd = connect_to(house), .events = POLLIN};
    for (int i = 0; i < CROWD; i++)
        ASSERT(send(crowd[i].fd, hello->bytes, hello->length, 0) == (ssize_t)hello->length);
    pass_door(house);
    int before = poll(crowd, CROWD, 0);
    if (session != NULL)
        converse(session);
    else
        pass_door(house);
    int answered = poll(crowd, CROWD, 0);
    for (int i = 0; i < CROWD; i++)
        close(crowd[i].fd);
    await_places(house, PLACES - 1);
    return before < CROWD / 4 ? answered - before : CROWD;
}

static void assert_short_wait(const struct house *house, gnutls_session_t session)
{
    enum { ATTEMPTS = 50 }; // this test may itself have to wait for a processor
    struct greeting hello = make_hello(house);
    int waited = CROWD;

    for (int i = 0; i < ATTEMPTS && waited >= CROWD / 2; i++)
        waited = measure_wait(house, &hello, session);
    assert_in_range(waited, 0, CROWD / 2 - 1);
}

static void records_and_accepts_overtake_a_crowd_of_handshakes(void **state)
{
    const struct house *house = *state;
    int fd = connect_to(house);
    gnutls_session_t session = greet(house, fd);

    assert_short_wait(house, session);
    assert_short_wait(house, NULL);
    gnutls_deinit(session);
    close(fd);
}

// Without a limit, GnuTLS would buffer 16 MB of one handshake message.
static void endless_handshake_message_is_cut_off(void **state)
{
    enum { RECORD = 16 << 10, ENDLESS = 16 << 20 };
    uint8_t record[5 + RECORD] = {0x16, 3, 1, RECORD >> 8, 0, 1, 0xff, 0xff, 0xff};
    const struct house *house = *state;
    int fd = connect_to(house);
    size_t sent = 0;

    while (sent < ENDLESS && send(fd, record, sizeof record, MSG_NOSIGNAL) == sizeof record) {
        sent += RECORD;
        memset(record + 5, 0, 4);
    }
    assert_in_range(sent, 1, ENDLESS - 1);
    close(fd);
}

// Waits until the receive buffer stops growing, because the other side cannot send more.
static void wait_until_full(int fd)
{
    int before = -1, now = 0;

    for (int same = 0; same < 10; usleep(10000)) {
        ASSERT(ioctl(fd, FIONREAD, &now) == 0);
        same = now == before && now > 0 ? same + 1 : 0;
        before = now;
    }
}

// After a key update, GnuTLS 3.7 mistakes a retried write for a new one and sends its data twice.
static void key_update_does_not_corrupt_a_reply(void **state)
{
    enum { RECORD = 16 << 10, ALL = 40 * RECORD };
    const struct house *house = *state;
    int fd = connect_to(house), room = RECORD;
    gnutls_session_t session = greet(house, fd);
    uint8_t *said = malloc(ALL), heard[RECORD];
    ssize_t got;

    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &room, sizeof room);
    for (size_t i = 0; i < ALL; i++)
        said[i] = i < ALL - 1 ? (uint8_t)(i % 251) : LAST_LETTER;
    for (size_t sent = 0; sent < ALL; sent += RECORD)
        ASSERT(gnutls_record_send(session, said + sent, RECORD) == RECORD);
    wait_until_full(fd);
    assert_int_equal(gnutls_session_key_update(session, GNUTLS_KU_PEER), 0);
    room = ALL;
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &room, sizeof room);
    for (size_t length = 0; length < ALL; length += (size_t)got) {
        while ((got = gnutls_record_recv(session, heard, RECORD)) == GNUTLS_E_AGAIN)
            continue; // the record was the server's key update
        assert_in_range(got, 1, ALL - length);
        assert_memory_equal(heard, said + length, (size_t)got);
    }
    free(said);
    gnutls_deinit(session);
    close(fd);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(half_closed_client_still_gets_the_reply),
        TEST(end_that_follows_data_is_reported),
        TEST(aborted_connection_stops_counting_against_the_limit),
        TEST(unencrypted_client_passes_through),
        TEST(protocol_receives_the_subject_of_the_client_certificate),
        TEST(records_and_accepts_overtake_a_crowd_of_handshakes),
        TEST(handshake_that_has_waited_long_gets_its_whole_time),
        TEST(endless_handshake_message_is_cut_off),
        TEST(key_update_does_not_corrupt_a_reply),
        cmocka_unit_test_setup_teardown(client_that_starts_late_is_served, setup_of_the_hasty,
                                        teardown),
        cmocka_unit_test_setup_teardown(client_that_does_not_finish_the_handshake_is_dropped,
                                        setup_of_the_hasty, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
