// SPDX-License-Identifier: Apache-2.0
// Tests of the door with two toy protocols instead of HTTP. Each replies with one letter, and has
// its own refusal message.
#include "tests/unit/api/check.h"

#include <ctype.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/assert.h"
#include "edge/clients/admission.h"
#include "edge/door/door.h"

enum {
    PATIENCE_S = 60,
    ANSWER_MAX = 64,
    LONG_MS = 3600000,
    THOUGHT_MS = 400, // a client's pause; longer than the door waits for the rest of a line
};

struct house {
    struct frontend *frontend;
    struct door *door;
    atomic_int ticks;
    uint64_t silence_ms; // 0: LONG_MS
};

// The first protocol matches a star followed by one more letter.
static int judge_star(const char *bytes, size_t length)
{
    if (bytes[0] != '*')
        return FIRST_FOREIGN;
    return length < 2 ? FIRST_UNKNOWN : bytes[1];
}

// The last protocol needs two letters to decide. A leading dash means an incomplete first line.
static int judge(const char *bytes, size_t length)
{
    if (bytes[0] == '-')
        return FIRST_PARTIAL;
    return length < 2 ? FIRST_UNKNOWN : bytes[0];
}

// Replies with `first`, the result of judging. A client that begins with 'k' still counts against
// the limit after its connection ends.
static void adopt(void *context, struct transport transport, int first)
{
    struct house *house = context;
    const char answer = first == FIRST_UNKNOWN ? '?' : first == FIRST_PARTIAL ? '-' : (char)first;
    char said[ANSWER_MAX];

    // Unread bytes would turn the close into a reset.
    (void)recv(transport.fd, said, sizeof said, MSG_DONTWAIT);
    ASSERT(transport_write(&transport, &answer, 1) == 1);
    transport_deinit(&transport);
    if (answer != 'k')
        admission_leave(house->frontend->admission, &transport.address.any);
}

// Replies with a capital letter.
static void adopt_star(void *context, struct transport transport, int first)
{
    adopt(context, transport, toupper(first));
}

static void refuse_star(void *context, int fd, int first, enum error error)
{
    (void)context;
    (void)first;
    (void)error;
    ASSERT(write(fd, "no star", 7) == 7);
}

static void refuse(void *context, int fd, int first, enum error error)
{
    char answer[ANSWER_MAX];
    int length = snprintf(answer, sizeof answer, "full %c %d", first > 0 ? first : '?', (int)error);

    (void)context;
    ASSERT(write(fd, answer, (size_t)length) == length);
}

static int tick(void *context)
{
    struct house *house = context;

    atomic_fetch_add(&house->ticks, 1);
    return 20;
}

static void open_door(struct house *house, uint32_t connections)
{
    struct failure failure = {0};
    struct frontend_limits limits = {.connections = connections,
                                     .connections_per_address = connections};
    struct door_settings settings = {
        .listen = "127.0.0.1:0",
        .protocols =
            {{.context = house, .judge = judge_star, .adopt = adopt_star, .refuse = refuse_star},
             {.context = house, .judge = judge, .adopt = adopt, .refuse = refuse, .tick = tick}},
        .protocol_count = 2,
        .silence_ms = house->silence_ms > 0 ? house->silence_ms : LONG_MS};

    house->frontend = frontend_start(&limits);
    assert_int_equal(door_start(&settings, house->frontend, &house->door, &failure), ERROR_OK);
}

static void stop_door(struct house *house)
{
    door_stop(house->door);
    assert_int_equal(atomic_load(&house->frontend->undecided), 0);
    frontend_stop(house->frontend);
}

static void close_door(struct house *house)
{
    door_close(house->door);
    stop_door(house);
}

static int knock(const struct house *house, const char *words)
{
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
    } address = {.v4 = {.sin_family = AF_INET,
                        .sin_port = htons(door_port(house->door)),
                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(fd >= 0);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    assert_int_equal(connect(fd, &address.any, sizeof address.v4), 0);
    assert_int_equal(write(fd, words, strlen(words)), strlen(words));
    return fd;
}

static void assert_hears(int fd, const char *expected)
{
    char answer[ANSWER_MAX] = {0};
    size_t length = 0;
    ssize_t got;

    while (length < strlen(expected) &&
           (got = read(fd, answer + length, sizeof answer - 1 - length)) > 0)
        length += (size_t)got;
    assert_string_equal(answer, expected);
    close(fd);
}

static void say(int fd, const char *words)
{
    assert_int_equal(send(fd, words, strlen(words), MSG_NOSIGNAL), strlen(words));
}

static void protocol_receives_the_result_of_judging_the_first_bytes(void **state)
{
    struct house house = {0};

    (void)state;
    open_door(&house, 10);
    int silent = knock(&house, ""), slow = knock(&house, "s"), leaves = knock(&house, "l");
    assert_hears(knock(&house, "-"), "-");
    usleep(THOUGHT_MS * 1000);
    say(silent, "words at last");
    assert_hears(silent, "w");
    say(slow, "low");
    assert_hears(slow, "s");
    shutdown(leaves, SHUT_WR);
    assert_hears(leaves, "?");
    for (int i = 0; i < PATIENCE_S * 1000 && atomic_load(&house.ticks) < 2; i++)
        usleep(1000);
    assert_true(atomic_load(&house.ticks) >= 2);
    close_door(&house);
}

// Even after the timeout, the door checks for bytes first: they may have arrived while the node was
// stalled.
static void undecided_connections_are_closed_after_the_silence_timeout(void **state)
{
    struct house house = {.silence_ms = 1};
    struct sockaddr anybody = {.sa_family = AF_UNSPEC};

    (void)state;
    open_door(&house, 10);
    for (int i = 0; i < 3; i++) {
        assert_hears(knock(&house, ""), "");
        assert_hears(knock(&house, "s"), "");
    }
    door_close(house.door);
    for (int i = 0; i < 10; i++) // no closed connection still counts
        assert_int_equal(admission_enter(house.frontend->admission, &anybody), ERROR_OK);
    stop_door(&house);
}

// If the client stops sending before the first protocol can decide, the last protocol gets the
// connection.
static void the_first_protocol_that_knows_the_bytes_gets_the_connection(void **state)
{
    struct house house = {0};

    (void)state;
    open_door(&house, 10);
    int slow = knock(&house, "*"), leaves = knock(&house, "*");
    assert_hears(knock(&house, "*a"), "A");
    assert_hears(knock(&house, "a*"), "a");
    say(slow, "b");
    assert_hears(slow, "B");
    shutdown(leaves, SHUT_WR);
    assert_hears(leaves, "?");
    close_door(&house);
}

static void protocols_share_one_limit_and_send_their_own_refusals(void **state)
{
    struct house house = {0};
    char full[ANSWER_MAX];

    (void)state;
    open_door(&house, 1);
    assert_hears(knock(&house, "keep me"), "k");
    snprintf(full, sizeof full, "full x %d", ERROR_OVERLOADED);
    assert_hears(knock(&house, "x has no room"), full);
    assert_hears(knock(&house, "*x has no room either"), "no star");
    close_door(&house);
}

static void every_silent_client_of_a_crowd_gets_a_refusal_message(void **state)
{
    enum { CROWD = 3 * DOOR_REFUSALS_MAX };
    struct house house = {0};
    char full[ANSWER_MAX];
    int crowd[CROWD];

    (void)state;
    open_door(&house, 1);
    assert_hears(knock(&house, "keep me"), "k");
    snprintf(full, sizeof full, "full ? %d", ERROR_OVERLOADED);
    for (int i = 0; i < CROWD; i++)
        crowd[i] = knock(&house, "");
    for (int i = 0; i < CROWD; i++)
        assert_hears(crowd[i], full);
    close_door(&house);
}

static void tell(void *context, bool left)
{
    ASSERT(write(*(int *)context, left ? "left" : "lost", 4) == 4);
}

// The protocols stop after door_close, and a parked request may wait for its client to leave.
static void a_closed_door_notices_hangups_and_does_not_tick(void **state)
{
    struct house house = {0};
    int client[2], told[2];

    (void)state;
    open_door(&house, 10);
    door_close(house.door);
    int ticks = atomic_load(&house.ticks);
    ASSERT(socketpair(AF_UNIX, SOCK_STREAM, 0, client) == 0 && pipe(told) == 0);
    struct hangup hangup = {.fd = client[0]};
    struct pollfd answer = {.fd = told[0], .events = POLLIN};
    hangups_arm(house.frontend->hangups, &hangup, tell, &told[1]);
    usleep(100000);
    close(client[1]);
    assert_int_equal(poll(&answer, 1, PATIENCE_S * 1000), 1);
    assert_hears(told[0], "left");
    hangups_forget(house.frontend->hangups, &hangup);
    close(client[0]);
    close(told[1]);
    stop_door(&house);
    assert_int_equal(atomic_load(&house.ticks), ticks);
}

static void connected_client_is_served_when_the_door_closes(void **state)
{
    struct house house = {0};

    (void)state;
    open_door(&house, 10);
    int last = knock(&house, "last");
    close_door(&house);
    assert_hears(last, "l");
}

static void silent_client_does_not_delay_closing_the_door(void **state)
{
    struct house house = {0};

    (void)state;
    open_door(&house, 10);
    int silent = knock(&house, "");
    close_door(&house); // returns long before LONG_MS
    assert_hears(silent, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(protocol_receives_the_result_of_judging_the_first_bytes),
        cmocka_unit_test(undecided_connections_are_closed_after_the_silence_timeout),
        cmocka_unit_test(the_first_protocol_that_knows_the_bytes_gets_the_connection),
        cmocka_unit_test(protocols_share_one_limit_and_send_their_own_refusals),
        cmocka_unit_test(every_silent_client_of_a_crowd_gets_a_refusal_message),
        cmocka_unit_test(a_closed_door_notices_hangups_and_does_not_tick),
        cmocka_unit_test(connected_client_is_served_when_the_door_closes),
        cmocka_unit_test(silent_client_does_not_delay_closing_the_door),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
