// SPDX-License-Identifier: Apache-2.0
// Unknown peers at the other end of a connection: people with tools, other programs, attackers, and
// nodes that violate the protocol. Their connections end, and the node keeps working.
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/memory.h"
#include "paxos/net/frame.h"
#include "tests/unit/cmocka_test.h"
#include "tests/unit/paxos/net/fake_peer.h"

enum {
    HTTP2_DATA = 0,
    HTTP2_HEADERS = 1,
    HTTP2_RST_STREAM = 3,
    HTTP2_SETTINGS = 4,
    HTTP2_PING = 6,
    HTTP2_WINDOW_UPDATE = 8,
    HTTP2_CONTINUATION = 9,
    BOUND = 64, // limit on connections without an introduction
};

// Starts node 1, which knows a node 2 that is not running.
static struct party *alone(void **state)
{
    struct party *party = *state;

    party->count = 2;
    party_start(party, 1);
    return party;
}

static struct introduction as_node_2(uint64_t serial)
{
    struct introduction introduction = {.serial = serial};

    introduction.hello = (struct hello){.protocol = PEER_PROTOCOL, .node = 2, .to = 1, .run = 2000};
    return introduction;
}

// Returns a fake peer that has introduced itself as node 2, on the channel that `path` names.
static struct fake_peer *introduced(struct party *party, const char *path, uint64_t serial)
{
    struct fake_peer *fake_peer = fake_peer_new(party, 1);
    struct introduction introduction = as_node_2(serial);

    fake_peer_preface(fake_peer);
    fake_peer_request(fake_peer, 1, "POST", path, false);
    fake_peer_hello(fake_peer, &introduction);
    fake_peer_send(fake_peer);
    fake_peer_await_settings(fake_peer);
    return fake_peer;
}

static void put_number(struct fake_peer *fake_peer, uint32_t number)
{
    uint8_t body[4];

    bytes_put_u32(body, number);
    fake_peer_frame(fake_peer, FRAME_DATA, body, sizeof body, -1);
}

// Asserts that node 1 still works: the real node 2 can connect.
static void assert_well(struct party *party)
{
    party_start(party, 2);
    WAIT_FOR(party, party_connected(party, 1, 2) && party_connected(party, 2, 1));
}

// ---- People and other programs -----------------------------------------------------------------

static void garbage_ends_its_connection(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);

    for (unsigned i = 0; i < 3000; i++)
        buffer_u8(&fake_peer->out, (uint8_t)(i * i * 31 >> 3));
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    fake_peer_free(fake_peer);
    assert_well(party);
}

static void an_http1_client_is_disconnected(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);

    buffer_text(&fake_peer->out, "GET / HTTP/1.1\r\nHost: node\r\n\r\n");
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    assert_false(fake_peer->reset);
    assert_int_equal(fake_peer->in.length, 0);
    fake_peer_free(fake_peer);
}

static void a_tool_gets_an_answer(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);

    fake_peer_preface(fake_peer);
    fake_peer_request(fake_peer, 1, "GET", "/", true);
    fake_peer_send(fake_peer);
    fake_peer_await_text(fake_peer, "Curlew node 1: ");
    fake_peer_request(fake_peer, 3, "GET", "/v1/znodes", true);
    fake_peer_send(fake_peer);
    fake_peer_await_text(fake_peer, "\"status\":404");
    fake_peer_request(fake_peer, 5, "GET", "/paxos/bulk", true);
    fake_peer_send(fake_peer);
    fake_peer_await_text(fake_peer, "\"status\":405");
    fake_peer_request(fake_peer, 7, "POST", "/", true);
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    fake_peer_free(fake_peer);
}

static void a_port_scan_does_no_harm(void **state)
{
    struct party *party = alone(state);

    for (unsigned i = 0; i < 200; i++)
        fake_peer_free(fake_peer_new(party, 1));
    assert_well(party);
}

// ---- Slow connections and many connections -----------------------------------------------------

static void a_silent_connection_times_out(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *silent = fake_peer_new(party, 1), *half = fake_peer_new(party, 1);

    fake_peer_preface(half);
    fake_peer_request(half, 1, "POST", "/paxos/control", false);
    fake_peer_http2(half, HTTP2_DATA, 0, 1, "\1\2\3", 3);
    fake_peer_send(half);
    fake_peer_await_end(half);
    fake_peer_await_end(silent);
    fake_peer_free(half);
    fake_peer_free(silent);
}

static void a_trickling_connection_times_out(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);
    uint64_t started = uv_hrtime();

    fake_peer_preface(fake_peer);
    fake_peer_request(fake_peer, 1, "POST", "/paxos/control", false);
    while (!fake_peer->ended && uv_hrtime() < started + WAIT_MS * 1000000ull) {
        fake_peer_http2(fake_peer, HTTP2_PING, 0, 0, "12345678", 8);
        fake_peer_send(fake_peer);
        party_run_for(party, 50);
        fake_peer_listen(fake_peer);
    }
    assert_true(fake_peer->ended);
    fake_peer_free(fake_peer);
}

static unsigned count_open(struct fake_peer **crowd, unsigned size)
{
    unsigned open = 0;

    for (unsigned i = 0; i < size; i++) {
        fake_peer_listen(crowd[i]);
        open += !crowd[i]->ended;
    }
    return open;
}

static void the_oldest_unintroduced_connections_are_closed_at_the_limit(void **state)
{
    enum { CROWD = 3 * BOUND };
    struct party *party = alone(state);
    struct fake_peer *crowd[CROWD];

    for (unsigned i = 0; i < CROWD; i++)
        crowd[i] = fake_peer_new(party, 1);
    WAIT_FOR(party, count_open(crowd, CROWD) == BOUND);
    assert_int_equal(count_open(crowd + CROWD - BOUND, BOUND), BOUND);
    assert_well(party);
    for (unsigned i = 0; i < CROWD; i++)
        fake_peer_free(crowd[i]);
}

// ---- Abuse of HTTP/2 ---------------------------------------------------------------------------

// Floods an accepted connection, which no timeout would end, and asserts that the node closes it.
static void flood(void **state, uint8_t type, uint32_t stream, const void *payload, size_t length)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = introduced(party, "/paxos/control", 1);

    for (unsigned i = 0; i < 10000; i++)
        fake_peer_http2(fake_peer, type, 0, stream, payload, length);
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    fake_peer_free(fake_peer);
    assert_well(party);
}

static void a_flood_of_pings_ends_its_connection(void **state)
{
    flood(state, HTTP2_PING, 0, "12345678", 8);
}

static void a_flood_of_settings_ends_its_connection(void **state)
{
    flood(state, HTTP2_SETTINGS, 0, NULL, 0);
}

static void a_flood_of_empty_data_ends_its_connection(void **state)
{
    flood(state, HTTP2_DATA, 1, NULL, 0);
}

static void a_flood_of_window_updates_ends_its_connection(void **state)
{
    flood(state, HTTP2_WINDOW_UPDATE, 0, "\0\0\0\1", 4);
}

static void a_flood_of_unknown_frames_ends_its_connection(void **state)
{
    flood(state, 0xbb, 0, "x", 1);
}

static void rapid_resets_end_the_connection(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);

    fake_peer_preface(fake_peer);
    for (uint32_t stream = 1; stream < 10000; stream += 2) {
        fake_peer_request(fake_peer, stream, "GET", "/", true);
        fake_peer_http2(fake_peer, HTTP2_RST_STREAM, 0, stream, "\0\0\0\10", 4);
    }
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    fake_peer_free(fake_peer);
}

static void endless_headers_end_the_connection(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);
    char block[16000];

    memset(block, 0x83, sizeof block); // ":method: POST", again and again
    fake_peer_preface(fake_peer);
    fake_peer_http2(fake_peer, HTTP2_HEADERS, 0, 1, block, 1000);
    for (unsigned i = 0; i < 100; i++)
        fake_peer_http2(fake_peer, HTTP2_CONTINUATION, 0, 1, block, sizeof block);
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    fake_peer_free(fake_peer);
    assert_well(party);
}

static void long_headers_end_the_connection(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);
    struct buffer block = {0};
    char value[100] = {0};

    memset(value, 'v', sizeof value - 1);
    buffer_append(&block, "\x82\x84\x86\1\4node", 9); // GET / of http://node
    for (unsigned i = 0; i < 100; i++)
        buffer_printf(&block, "%c%c%s%c%s", 0x10, 6, "x-long", 99, value);
    fake_peer_preface(fake_peer);
    fake_peer_http2(fake_peer, HTTP2_HEADERS, 5, 1, block.data, block.length);
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    assert_true(fake_peer->in.length == 0 ||
                memmem(fake_peer->in.data, fake_peer->in.length, "Curlew node", 11) == NULL);
    buffer_deinit(&block);
    fake_peer_free(fake_peer);
}

static void a_client_that_grants_no_window_is_disconnected(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);

    buffer_text(&fake_peer->out, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    fake_peer_http2(fake_peer, HTTP2_SETTINGS, 0, 0, "\0\4\0\0\0\0", 6);
    fake_peer_request(fake_peer, 1, "GET", "/", true);
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    fake_peer_free(fake_peer);
}

// ---- Nodes that violate the protocol -----------------------------------------------------------

static void a_damaged_introduction_ends_the_connection(void **state)
{
    struct party *party = alone(state);

    for (int damaged = 0; damaged < FRAME_HEADER_BYTES + 4; damaged++) {
        struct fake_peer *fake_peer = fake_peer_new(party, 1);
        fake_peer_preface(fake_peer);
        fake_peer_request(fake_peer, 1, "POST", "/paxos/control", false);
        fake_peer_frame(fake_peer, FRAME_HELLO, "0123456789", 10, damaged);
        fake_peer_send(fake_peer);
        fake_peer_await_end(fake_peer);
        fake_peer_free(fake_peer);
    }
    assert_well(party);
}

static void data_before_the_introduction_ends_the_connection(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);

    fake_peer_preface(fake_peer);
    fake_peer_request(fake_peer, 1, "POST", "/paxos/control", false);
    put_number(fake_peer, 1);
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    assert_int_equal(party->members[1].received[2][PEER_CONTROL], 0);
    fake_peer_free(fake_peer);
}

static void data_before_the_answer_ends_the_connection(void **state)
{
    struct party *party = alone(state);

    party->members[1].verdict = LATER;
    struct fake_peer *fake_peer = introduced(party, "/paxos/control", 1);
    WAIT_FOR(party, party->members[1].token_count == 1);
    put_number(fake_peer, 1);
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    // The owner's answer comes too late, and is ignored whether it accepts or refuses.
    peers_accept(party->members[1].peers, party->members[1].tokens[0]);
    peers_refuse(party->members[1].peers, party->members[1].tokens[0], "no");
    assert_int_equal(party->members[1].received[2][PEER_CONTROL], 0);
    assert_string_equal(party_refusal(party, 1, 2), "");
    fake_peer_free(fake_peer);
}

static void damage_in_the_middle_ends_the_connection(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = introduced(party, "/paxos/bulk", 1);
    const struct member *one = &party->members[1];

    put_number(fake_peer, 1);
    fake_peer_frame(fake_peer, FRAME_DATA, "\2\0\0\0", 4, FRAME_HEADER_BYTES + 1);
    put_number(fake_peer, 3);
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    assert_int_equal(one->received[2][PEER_BULK], 1);
    assert_int_equal(one->downs[2], 0);
    fake_peer_free(fake_peer);
}

static void a_second_introduction_ends_the_connection(void **state)
{
    struct party *party = alone(state);
    struct fake_peer *fake_peer = introduced(party, "/paxos/control", 1);
    struct introduction introduction = as_node_2(1);

    fake_peer_hello(fake_peer, &introduction);
    fake_peer_send(fake_peer);
    fake_peer_await_end(fake_peer);
    fake_peer_free(fake_peer);
}

static void a_wrong_introduction_is_answered_with_the_reason(void **state)
{
    struct party *party = *state;
    struct introduction introduction = as_node_2(1);

    party->members[3].self.port = 1;
    party_start(party, 1);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);
    introduction.hello.to = 3;
    fake_peer_preface(fake_peer);
    fake_peer_request(fake_peer, 1, "POST", "/paxos/control", false);
    fake_peer_hello(fake_peer, &introduction);
    fake_peer_send(fake_peer);
    fake_peer_await_text(fake_peer, "node 2 has node 1's address for node 3");
    fake_peer_await_end(fake_peer);
    assert_false(fake_peer->reset);
    fake_peer_free(fake_peer);
}

static void the_newer_connection_replaces_the_older(void **state)
{
    struct party *party = alone(state);
    const struct member *one = &party->members[1];
    struct fake_peer *older = introduced(party, "/paxos/control", 7);

    put_number(older, 1);
    fake_peer_send(older);
    WAIT_FOR(party, one->received[2][PEER_CONTROL] == 1);
    struct fake_peer *newer = introduced(party, "/paxos/control", 8);
    fake_peer_await_end(older);
    put_number(newer, 2);
    fake_peer_send(newer);
    WAIT_FOR(party, one->received[2][PEER_CONTROL] == 2);
    // A connection that was dialled earlier but arrives late is closed.
    struct fake_peer *late = introduced(party, "/paxos/control", 6);
    fake_peer_await_end(late);
    put_number(newer, 3);
    fake_peer_send(newer);
    WAIT_FOR(party, one->received[2][PEER_CONTROL] == 3);
    assert_int_equal(one->downs[2], 0);
    fake_peer_free(newer);
    WAIT_FOR(party, one->downs[2] == 1);
    fake_peer_free(older);
    fake_peer_free(late);
}

// ---- Listeners that are not the expected node --------------------------------------------------

// Returns a listening socket that node 1 dials instead of node 2.
static int impostor(struct party *party)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&address, length), 0);
    assert_int_equal(listen(fd, 16), 0);
    getsockname(fd, (struct sockaddr *)&address, &length);
    party->members[1].others[0].port = ntohs(address.sin_port);
    party_tell(party, 1);
    return fd;
}

static struct fake_peer *await_caller(struct party *party, int listening)
{
    int fd = -1;

    WAIT_FOR(party, fd >= 0 || (fd = accept(listening, NULL, NULL)) >= 0);
    return fake_peer_of(party, fd);
}

static void a_listener_that_is_not_a_node_is_dialled_again(void **state)
{
    static const char *const answers[] = {"HTTP/1.1 400 Bad Request\r\n\r\n", "", "\0\0\0\0\0"};
    struct party *party = alone(state);
    int listening = impostor(party);

    for (unsigned i = 0; i < 4; i++) {
        struct fake_peer *listener = await_caller(party, listening);
        fake_peer_await_text(listener, "PRI * HTTP/2.0");
        buffer_text(&listener->out, answers[i % 3]);
        fake_peer_send(listener);
        fake_peer_await_end(listener);
        fake_peer_free(listener);
    }
    assert_int_equal(party->members[1].ups[2][PEER_CONTROL], 0);
    assert_int_equal(party->members[1].downs[2], 0);
    close(listening);
    assert_well(party);
}

// A response without END_STREAM, whose status is in HPACK's static table.
static void put_response(struct fake_peer *listener, uint8_t status)
{
    fake_peer_http2(listener, HTTP2_SETTINGS, 0, 0, NULL, 0);
    fake_peer_http2(listener, HTTP2_HEADERS, 4, 1, &status, 1);
}

static void an_unexpected_http_status_is_a_failure_not_a_refusal(void **state)
{
    struct party *party = alone(state);
    int listening = impostor(party);
    struct fake_peer *listener = await_caller(party, listening);

    put_response(listener, 0x8d); // 404
    fake_peer_http2(listener, HTTP2_DATA, 1, 1, "no such thing", 13);
    fake_peer_send(listener);
    fake_peer_await_end(listener);
    assert_string_equal(party_refusal(party, 1, 2), "");
    fake_peer_free(listener);
    close(listening);
}

static unsigned sum(const unsigned counts[PEER_CHANNELS])
{
    unsigned all = 0;

    for (int i = 0; i < PEER_CHANNELS; i++)
        all += counts[i];
    return all;
}

static void a_listener_must_not_send_data(void **state)
{
    struct party *party = alone(state);
    int listening = impostor(party);
    struct fake_peer *listener = await_caller(party, listening);
    struct introduction introduction = as_node_2(1);

    put_response(listener, 0x88); // 200
    fake_peer_hello(listener, &introduction);
    fake_peer_send(listener);
    WAIT_FOR(party, sum(party->members[1].ups[2]) > 0);
    put_number(listener, 1);
    fake_peer_send(listener);
    fake_peer_await_end(listener);
    assert_int_equal(party->members[1].received[2][PEER_CONTROL], 0);
    fake_peer_free(listener);
    close(listening);
}

// Accepts one of node 1's connections and answers as node 2. Sets `channel` to the channel that
// comes up.
static struct fake_peer *befriend(struct party *party, int listening, enum peer_channel *channel)
{
    const unsigned *ups = party->members[1].ups[2];
    unsigned before[PEER_CHANNELS];
    memcpy(before, ups, sizeof before);
    struct fake_peer *listener = await_caller(party, listening);
    struct introduction introduction = as_node_2(1);

    put_response(listener, 0x88); // 200
    fake_peer_hello(listener, &introduction);
    fake_peer_send(listener);
    WAIT_FOR(party, sum(ups) > sum(before));
    for (*channel = 0; ups[*channel] == before[*channel]; ++*channel)
        continue;
    return listener;
}

static void only_a_lost_control_channel_marks_the_node_down(void **state)
{
    struct party *party = alone(state);
    const unsigned *downs = party->members[1].downs;
    struct fake_peer *listeners[PEER_CHANNELS];
    int listening = impostor(party);
    enum peer_channel channel;

    for (int i = 0; i < PEER_CHANNELS; i++) {
        struct fake_peer *listener = befriend(party, listening, &channel);
        listeners[channel] = listener;
    }
    fake_peer_free(listeners[PEER_BULK]);
    struct fake_peer *again = befriend(party, listening, &channel);
    assert_int_equal(channel, PEER_BULK);
    struct fake_peer *guest = introduced(party, "/paxos/bulk", 1);
    put_number(guest, 1);
    fake_peer_send(guest);
    WAIT_FOR(party, party->members[1].received[2][PEER_BULK] == 1);
    fake_peer_free(guest);
    party_run_for(party, 50);
    assert_int_equal(downs[2], 0);
    fake_peer_free(listeners[PEER_CONTROL]);
    WAIT_FOR(party, downs[2] == 1);
    fake_peer_free(again);
    fake_peer_free(listeners[PEER_HEARTBEAT]);
    close(listening);
}

static void a_listener_that_is_another_node_is_refused(void **state)
{
    struct party *party = *state;
    struct introduction introduction = as_node_2(1);

    party_start(party, 1);
    int listening = impostor(party);
    struct fake_peer *listener = await_caller(party, listening);
    introduction.hello.node = 3;
    put_response(listener, 0x88); // 200
    fake_peer_hello(listener, &introduction);
    fake_peer_send(listener);
    WAIT_FOR(party,
             strstr(party_refusal(party, 1, 2), "node 1 has node 3's address for node 2") != NULL);
    // The listener receives the reason too.
    fake_peer_await_text(listener, "node 1 has node 3's address for node 2");
    fake_peer_await_end(listener);
    fake_peer_free(listener);
    close(listening);
}

static void the_text_of_a_refusal_is_sanitised(void **state)
{
    struct party *party = alone(state);
    int listening = impostor(party);
    struct fake_peer *listener = await_caller(party, listening);
    uint8_t status[] = {0x08, 3, '4', '0', '3'}; // literal, not indexed
    char text[600];

    memset(text, 'x', sizeof text);
    memcpy(text, "no\n\"\x80\x1b[2J", 9);
    fake_peer_http2(listener, HTTP2_SETTINGS, 0, 0, NULL, 0);
    fake_peer_http2(listener, HTTP2_HEADERS, 4, 1, status, sizeof status);
    fake_peer_http2(listener, HTTP2_DATA, 1, 1, text, sizeof text);
    fake_peer_send(listener);
    WAIT_FOR(party, strncmp(party_refusal(party, 1, 2), "no?\"??[2Jxxx", 12) == 0);
    assert_true(strlen(party_refusal(party, 1, 2)) < sizeof(((struct peer_state *)NULL)->refused));
    fake_peer_free(listener);
    close(listening);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, party_setup, party_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(garbage_ends_its_connection),
        TEST(an_http1_client_is_disconnected),
        TEST(a_tool_gets_an_answer),
        TEST(a_port_scan_does_no_harm),
        TEST(a_silent_connection_times_out),
        TEST(a_trickling_connection_times_out),
        TEST(the_oldest_unintroduced_connections_are_closed_at_the_limit),
        TEST(a_flood_of_pings_ends_its_connection),
        TEST(a_flood_of_settings_ends_its_connection),
        TEST(a_flood_of_window_updates_ends_its_connection),
        TEST(a_flood_of_empty_data_ends_its_connection),
        TEST(a_flood_of_unknown_frames_ends_its_connection),
        TEST(rapid_resets_end_the_connection),
        TEST(endless_headers_end_the_connection),
        TEST(long_headers_end_the_connection),
        TEST(a_client_that_grants_no_window_is_disconnected),
        TEST(a_damaged_introduction_ends_the_connection),
        TEST(data_before_the_introduction_ends_the_connection),
        TEST(data_before_the_answer_ends_the_connection),
        TEST(damage_in_the_middle_ends_the_connection),
        TEST(a_second_introduction_ends_the_connection),
        TEST(a_wrong_introduction_is_answered_with_the_reason),
        TEST(the_newer_connection_replaces_the_older),
        TEST(a_listener_that_is_not_a_node_is_dialled_again),
        TEST(an_unexpected_http_status_is_a_failure_not_a_refusal),
        TEST(a_listener_must_not_send_data),
        TEST(only_a_lost_control_channel_marks_the_node_down),
        TEST(a_listener_that_is_another_node_is_refused),
        TEST(the_text_of_a_refusal_is_sanitised),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
