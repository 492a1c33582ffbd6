// SPDX-License-Identifier: Apache-2.0
// Nodes that connect to each other over the loopback interface: introductions, frames, losses.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/memory.h"
#include "paxos/net/address.h"
#include "tests/unit/cmocka_test.h"
#include "tests/unit/paxos/net/party.h"

static void frames_arrive_in_order_in_both_directions(void **state)
{
    struct party *party = *state;
    const struct member *one = &party->members[1], *three = &party->members[3];

    party_gather(party, 3);
    for (uint32_t number = 1; number <= 1000; number++) {
        party_send(party, 1, 3, PEER_CONTROL, number, 4 + number % 300);
        party_send(party, 3, 1, PEER_CONTROL, number, 4 + number * 7 % 3000);
        party_send(party, 1, 3, PEER_BULK, number, 40);
    }
    WAIT_FOR(party, three->received[1][PEER_CONTROL] == 1000 &&
                        one->received[3][PEER_CONTROL] == 1000 &&
                        three->received[1][PEER_BULK] == 1000);
    assert_false(one->out_of_order);
    assert_false(three->out_of_order);
    assert_int_equal(one->downs[3], 0);
    assert_int_equal(party->members[2].received[1][PEER_CONTROL], 0);
}

static void a_frame_may_be_empty(void **state)
{
    struct party *party = *state;
    const struct member *two = &party->members[2];

    party_gather(party, 2);
    peers_send(party->members[1].peers, 2, PEER_CONTROL, NULL, 0);
    WAIT_FOR(party, two->received[1][PEER_CONTROL] == 1);
    assert_int_equal(two->last.length, 0);
}

// Sends a frame from node 1 to node 2. If the machine stalls, a connection times out and loses the
// frame in flight, so it is sent again on the next one.
static void deliver(struct party *party, enum peer_channel channel, const void *data, size_t length)
{
    struct peers *peers = party->members[1].peers;
    const unsigned *received = &party->members[2].received[1][channel];

    while (*received == 0) {
        WAIT_FOR(party, peers_connection(peers, 2, channel) != 0);
        uint64_t connection = peers_connection(peers, 2, channel);
        assert_true(peers_send(peers, 2, channel, data, length));
        WAIT_FOR(party, *received > 0 || peers_connection(peers, 2, channel) != connection);
    }
}

static void the_largest_frames_arrive_whole(void **state)
{
    struct party *party = *state;
    const struct member *two = &party->members[2];
    uint8_t *data = memory_alloc(PEER_FRAME_MAX);

    party_gather(party, 2);
    for (size_t i = 0; i < PEER_FRAME_MAX; i++)
        data[i] = (uint8_t)(i * 31 + i / 4096);
    bytes_put_u32(data, 1);
    deliver(party, PEER_CONTROL, data, PEER_FRAME_MAX);
    deliver(party, PEER_BULK, data, PEER_FRAME_MAX);
    assert_int_equal(two->received_bytes[1][PEER_CONTROL] % PEER_FRAME_MAX, 0);
    assert_int_equal(two->last.length, PEER_FRAME_MAX);
    assert_memory_equal(two->last.data, data, PEER_FRAME_MAX);
    free(data);
}

static void what_is_sent_inside_a_port_goes_out(struct member *member, uint16_t from,
                                                enum peer_channel channel, const void *data,
                                                size_t length)
{
    uint32_t number = bytes_get_u32(data);

    if (member->node == 1)
        number++;
    if (number <= 200)
        party_send(member->party, member->node, from, channel, number, length);
    peers_flush(member->peers);
}

static void frames_can_be_sent_from_the_receive_callback(void **state)
{
    struct party *party = *state;

    party_gather(party, 2);
    party->members[1].on_receive = what_is_sent_inside_a_port_goes_out;
    party->members[2].on_receive = what_is_sent_inside_a_port_goes_out;
    party_send(party, 1, 2, PEER_CONTROL, 1, 200);
    WAIT_FOR(party, party->members[1].received[2][PEER_CONTROL] == 200);
    assert_false(party->members[1].out_of_order);
}

static void a_refusal_is_reported_at_both_ends(void **state)
{
    struct party *party = *state;

    party->count = 2;
    party->members[2].verdict = REFUSE;
    party_start(party, 1);
    party_start(party, 2);
    WAIT_FOR(party, strstr(party_refusal(party, 1, 2), "go elsewhere") != NULL);
    WAIT_FOR(party, strstr(party_refusal(party, 2, 1), "go elsewhere") != NULL);
    assert_int_equal(party->members[1].ups[2][PEER_CONTROL], 0);
    assert_int_equal(party->members[2].ups[1][PEER_CONTROL], 0);

    // Both nodes try again once a second, on each channel.
    unsigned questions = party->members[2].questions;
    party_run_for(party, 1500);
    assert_in_range(party->members[2].questions - questions, 0, 6 * PEER_CHANNELS);
    WAIT_FOR(party, party->members[2].questions >= questions + 2);

    party->members[2].verdict = ACCEPT;
    WAIT_FOR(party, party_connected(party, 1, 2) && party_connected(party, 2, 1));
    assert_string_equal(party_refusal(party, 1, 2), "");
    assert_string_equal(party_refusal(party, 2, 1), "");
    assert_int_equal(party->members[1].downs[2], 0);
    assert_int_equal(party->members[2].downs[1], 0);
}

static void an_owner_may_answer_late(void **state)
{
    struct party *party = *state;
    struct member *two = &party->members[2];

    party->count = 2;
    two->verdict = LATER;
    party_start(party, 1);
    party_start(party, 2);
    // Node 2 holds back one hello for each connection: three inbound and three outbound.
    WAIT_FOR(party, two->token_count == 2 * PEER_CHANNELS);
    party_run_for(party, 2500);
    assert_int_equal(two->token_count, 2 * PEER_CHANNELS);
    assert_int_equal(party->members[1].ups[2][PEER_CONTROL], 0);
    assert_int_equal(two->ups[1][PEER_CONTROL], 0);
    for (size_t i = 0; i < two->token_count; i++) {
        assert_int_equal(two->asked[i].node, 1);
        assert_int_equal(two->asked[i].to, 2);
        assert_int_equal(two->asked[i].run, 1000);
        peers_accept(two->peers, two->tokens[i]);
    }
    WAIT_FOR(party, party_connected(party, 1, 2) && party_connected(party, 2, 1));
    // Tokens that are already answered, or were never issued, are ignored.
    peers_accept(two->peers, two->tokens[0]);
    peers_refuse(two->peers, two->tokens[1], "no");
    peers_refuse(two->peers, 0, "no");
    assert_string_equal(party_refusal(party, 2, 1), "");
    party_send(party, 1, 2, PEER_CONTROL, 1, 100);
    WAIT_FOR(party, two->received[1][PEER_CONTROL] == 1);
}

static void no_frame_leaves_before_the_channel_is_up(void **state)
{
    struct party *party = *state;

    party->count = 2;
    party->members[2].verdict = LATER;
    party_start(party, 1);
    party_start(party, 2);
    WAIT_FOR(party, party->members[2].token_count == 2 * PEER_CHANNELS);
    party_send(party, 1, 2, PEER_CONTROL, 1, 100);
    assert_int_equal(peers_queued(party->members[1].peers, 2, PEER_CONTROL), 0);
    assert_int_equal(peers_connection(party->members[1].peers, 2, PEER_CONTROL), 0);
    for (size_t i = 0; i < 2 * PEER_CHANNELS; i++)
        peers_accept(party->members[2].peers, party->members[2].tokens[i]);
    WAIT_FOR(party, party_connected(party, 1, 2));
    party_send(party, 1, 2, PEER_CONTROL, 1, 5);
    WAIT_FOR(party, party->members[2].received[1][PEER_CONTROL] > 0);
    party_run_for(party, 20);
    assert_int_equal(party->members[2].received_bytes[1][PEER_CONTROL], 5);
    // No connection was dialled a second time.
    assert_int_equal(party->members[2].questions, 2 * PEER_CHANNELS);
}

static void swapped_addresses_are_reported(void **state)
{
    struct party *party = *state;
    struct peer_address *others = party->members[1].others;

    for (uint16_t node = 1; node <= 3; node++)
        party_start(party, node);
    uint16_t port = others[0].port;
    others[0].port = others[1].port;
    others[1].port = port;
    party_tell(party, 1);
    WAIT_FOR(party, strstr(party_refusal(party, 1, 2),
                           "node 1 has node 3's address for node 2: correct") != NULL);
    WAIT_FOR(party, strstr(party_refusal(party, 2, 1),
                           "node 1 has node 2's address for node 3: correct") != NULL);
    WAIT_FOR(party, party_connected(party, 2, 3));
    assert_false(party_connected(party, 1, 2));
}

static void a_node_that_dials_itself_reports_it(void **state)
{
    struct party *party = *state;

    party->count = 2;
    party_start(party, 1);
    party->members[1].others[0].port = party->members[1].self.port;
    party_tell(party, 1);
    WAIT_FOR(party, strstr(party_refusal(party, 1, 2), "both have the id 1") != NULL);
}

// ---- Adding and removing peers ------------------------------------------------------------------

static void a_node_that_is_added_later_is_connected(void **state)
{
    struct party *party = *state;
    struct member *one = &party->members[1];

    party_gather(party, 2);
    party->count = 3;
    party_start(party, 3);
    one->others[one->other_count++] =
        (struct peer_address){.node = 3, .host = "127.0.0.1", .port = party->members[3].self.port};
    party_tell(party, 1);
    party_tell(party, 1); // repeating the call changes nothing
    WAIT_FOR(party, party_connected(party, 1, 3) && party_connected(party, 3, 1));
    party_send(party, 1, 3, PEER_CONTROL, 1, 100);
    WAIT_FOR(party, party->members[3].received[1][PEER_CONTROL] == 1);
    assert_int_equal(one->ups[3][PEER_CONTROL], 1);
    assert_int_equal(one->ups[2][PEER_CONTROL], 1);
    assert_int_equal(one->downs[2], 0);
}

static void a_removed_node_gets_the_queued_frames_and_no_more(void **state)
{
    enum { FRAMES = 20, BYTES = 1 << 10 };
    struct party *party = *state;
    struct member *one = &party->members[1], *two = &party->members[2];

    party_gather(party, 3);
    for (uint32_t number = 1; number <= FRAMES; number++) {
        party_send(party, 1, 2, PEER_CONTROL, number, BYTES);
        party_send(party, 2, 1, PEER_CONTROL, number, BYTES);
    }
    assert_true(peers_queued(one->peers, 2, PEER_CONTROL) >= FRAMES * BYTES);
    one->others[0] = one->others[--one->other_count]; // only node 3 is left
    party_tell(party, 1);
    WAIT_FOR(party, two->received[1][PEER_CONTROL] == FRAMES);
    assert_false(two->out_of_order);
    WAIT_FOR(party, strstr(party_refusal(party, 2, 1), "node 2 is not among") != NULL);
    unsigned heard = one->received[2][PEER_CONTROL];
    assert_int_equal(two->downs[1], 0);
    assert_int_equal(one->downs[2], 0);
    party_run_for(party, 200);
    assert_int_equal(one->received[2][PEER_CONTROL], heard);
    assert_true(party_connected(party, 1, 3));
}

static void a_node_can_be_removed_while_its_hello_is_pending(void **state)
{
    struct party *party = *state;
    struct member *one = &party->members[1];

    party->count = 2;
    one->verdict = LATER;
    party_start(party, 1);
    party_start(party, 2);
    WAIT_FOR(party, one->token_count > 0);
    one->other_count = 0;
    party_tell(party, 1);
    for (size_t i = 0; i < one->token_count; i++)
        peers_accept(one->peers, one->tokens[i]);
    WAIT_FOR(party, strstr(party_refusal(party, 2, 1), "node 2 is not among") != NULL);
    assert_int_equal(one->ups[2][PEER_CONTROL], 0);
}

static void a_node_that_has_moved_is_found(void **state)
{
    struct party *party = *state;
    struct member *one = &party->members[1], *two = &party->members[2];

    party_gather(party, 2);
    one->others[0].host = "localhost";
    party_tell(party, 1);
    assert_true(party_connected(party, 1, 2)); // the existing connection stays
    party_kill(party, 2);
    WAIT_FOR(party, one->downs[2] == 1);
    two->self.port = 0;
    party_start(party, 2);
    WAIT_FOR(party, party_connected(party, 1, 2) && party_connected(party, 2, 1));
}

// Node 3 has taken over the address of node 2, which it does not know. No refusal is reported,
// because the operator has nothing to correct.
static void dialling_a_node_that_has_left_reports_no_refusal(void **state)
{
    struct party *party = *state;
    struct member *one = &party->members[1], *three = &party->members[3];

    for (uint16_t node = 1; node <= 3; node += 2)
        party_start(party, node);
    one->others[0].port = three->self.port; // node 2's former address
    three->other_count--;
    party_tell(party, 3);
    party_tell(party, 1);
    WAIT_FOR(party, party_connected(party, 3, 1));
    party_run_for(party, 300);
    assert_string_equal(party_refusal(party, 1, 2), "");
    assert_string_equal(party_refusal(party, 3, 1), "");

    one->others[0] = one->others[--one->other_count]; // node 1 learns that node 2 has left
    party_tell(party, 1);
    party_run_for(party, 300);
    assert_true(party_connected(party, 3, 1));
}

static void an_unknown_node_is_refused(void **state)
{
    struct party *party = *state;

    party->count = 2;
    party_start(party, 1);
    party->count = 3;
    party_start(party, 3);
    WAIT_FOR(party, strstr(party_refusal(party, 3, 1), "node 3 is not among the members") != NULL);
}

static void another_protocol_is_refused(void **state)
{
    struct party *party = *state;

    party->count = 2;
    party->members[2].hello.protocol = PEER_PROTOCOL + 1;
    party_start(party, 1);
    party_start(party, 2);
    WAIT_FOR(party, strstr(party_refusal(party, 2, 1), "run the same release") != NULL);
    assert_false(party_connected(party, 1, 2));
}

static void a_node_that_knows_the_active_format_is_accepted(void **state)
{
    struct party *party = *state;

    party->count = 2;
    party->members[1].hello.newest_format = 1;
    party->members[2].hello.format = party->members[2].hello.newest_format = 1;
    party_start(party, 1);
    party_start(party, 2);
    WAIT_FOR(party, party_connected(party, 1, 2) && party_connected(party, 2, 1));
}

// Both nodes report the refusal, whichever has dialled.
static void a_node_that_does_not_know_the_active_format_is_refused(void **state)
{
    struct party *party = *state;

    party->count = 2;
    party->members[2].hello.format = party->members[2].hello.newest_format = 1;
    party_start(party, 1);
    party_start(party, 2);
    WAIT_FOR(party, strstr(party_refusal(party, 1, 2), "node 1 runs a release that") != NULL &&
                        strstr(party_refusal(party, 2, 1), "too old for format 1") != NULL);
    assert_false(party_connected(party, 1, 2));
    assert_int_equal(party->members[1].questions + party->members[2].questions, 0);
}

static void a_lost_node_is_noticed_immediately_and_reconnected(void **state)
{
    struct party *party = *state;
    struct member *one = &party->members[1];

    party_gather(party, 3);
    party_run_for(party, 1100);
    uint64_t connection = peers_connection(one->peers, 2, PEER_CONTROL);
    party_kill(party, 2);
    uint64_t before = uv_hrtime();
    WAIT_FOR(party, one->downs[2] > 0 && party->members[3].downs[2] > 0);
    assert_true(uv_hrtime() - before < 2000000000ull);
    WAIT_FOR(party, !party_connected(party, 1, 2));
    party_run_for(party, 300);
    assert_int_equal(one->downs[2], 1);
    assert_int_equal(one->downs[3], 0);

    party_start(party, 2);
    WAIT_FOR(party, party_connected(party, 1, 2) && party_connected(party, 2, 1) &&
                        party_connected(party, 2, 3));
    assert_true(connection != 0 && peers_connection(one->peers, 2, PEER_CONTROL) > connection);
    party_send(party, 1, 2, PEER_CONTROL, 1, 100);
    party_send(party, 2, 1, PEER_CONTROL, 1, 100);
    WAIT_FOR(party, one->received[2][PEER_CONTROL] == 1 &&
                        party->members[2].received[1][PEER_CONTROL] == 1);
    party_kill(party, 2);
    WAIT_FOR(party, one->downs[2] == 2);
}

static void a_node_is_found_without_the_name_service(void **state)
{
    struct party *party = *state;

    party_gather(party, 2);
    party->members[1].others[0].host = "no..name";
    party_tell(party, 1);
    party_kill(party, 2);
    WAIT_FOR(party, party->members[1].downs[2] == 1);
    party_start(party, 2);
    WAIT_FOR(party, party_connected(party, 1, 2) && party_connected(party, 2, 1));
}

static void a_new_introduction_reopens_all_connections(void **state)
{
    struct party *party = *state;
    struct member *one = &party->members[1], *two = &party->members[2];

    party_gather(party, 2);
    unsigned ups = two->ups[1][PEER_CONTROL];
    two->verdict = LATER;
    one->hello.boot = 7;
    peers_introduce(one->peers, &one->hello);
    assert_false(party_connected(party, 1, 2));
    WAIT_FOR(party, two->token_count >= 4);
    for (size_t i = 0; i < two->token_count; i++) {
        assert_int_equal(two->asked[i].boot, 7);
        peers_accept(two->peers, two->tokens[i]);
    }
    two->verdict = ACCEPT;
    WAIT_FOR(party, party_connected(party, 1, 2) && party_connected(party, 2, 1));
    WAIT_FOR(party, two->ups[1][PEER_CONTROL] == ups + 1);
    assert_int_equal(one->downs[2], 0);
    assert_int_equal(two->downs[1], 0);
}

static void a_full_queue_drops_frames(void **state)
{
    struct party *party = *state;
    struct peers *peers;
    const size_t each = 1 << 20;
    uint8_t *data = memory_zalloc(each);

    party_gather(party, 2);
    peers = party->members[1].peers;
    for (unsigned i = 0; i < 200; i++)
        assert_int_equal(peers_send(peers, 2, PEER_CONTROL, data, each),
                         i + 1 < PEER_CONTROL_QUEUE_MAX / each);
    size_t queued = peers_queued(peers, 2, PEER_CONTROL);
    assert_true(queued > PEER_CONTROL_QUEUE_MAX - 2 * each);
    assert_true(queued <= PEER_CONTROL_QUEUE_MAX + 4096);
    for (unsigned i = 0; i < 200; i++)
        peers_send(peers, 2, PEER_BULK, data, each);
    assert_true(peers_queued(peers, 2, PEER_BULK) <= PEER_BULK_QUEUE_MAX + 4096);
    unsigned control = PEER_CONTROL_QUEUE_MAX / (1 << 20) - 1;
    WAIT_FOR(party,
             peers_queued(peers, 2, PEER_CONTROL) == 0 && peers_queued(peers, 2, PEER_BULK) == 0);
    WAIT_FOR(party, party->members[2].received[1][PEER_CONTROL] == control);
    free(data);
}

static void an_orderly_close_delivers_the_queued_frames(void **state)
{
    struct party *party = *state;
    struct member *one = &party->members[1], *two = &party->members[2];

    party_gather(party, 2);
    for (uint32_t number = 1; number <= 40; number++)
        party_send(party, 1, 2, PEER_CONTROL, number, 1 << 20);
    peers_close(one->peers, 60000); // 40 MB can take that long under a sanitizer
    WAIT_FOR(party, two->received[1][PEER_CONTROL] == 40);
    assert_false(two->out_of_order);
    WAIT_FOR(party, two->downs[1] == 1);
    party_turn(party);
    party_turn(party);
    peers_free(one->peers);
    one->peers = NULL;
}

enum { ROUND_TRIPS = 200 };

static void play(struct member *member, uint16_t from, enum peer_channel channel, const void *data,
                 size_t length)
{
    if (channel == PEER_BULK)
        return;
    if (member->node == 2 || bytes_get_u32(data) < ROUND_TRIPS)
        party_send(member->party, member->node, from, PEER_CONTROL,
                   bytes_get_u32(data) + (member->node == 1), length);
}

// Sends 64 MiB of bulk data during many round trips on the control channel. The round trips must
// finish first.
static void bulk_does_not_delay_control(void **state)
{
    struct party *party = *state;
    struct member *one = &party->members[1], *two = &party->members[2];
    const size_t each = 4 << 20;
    unsigned sent = 0;

    party_gather(party, 2);
    one->on_receive = two->on_receive = play;
    party_send(party, 1, 2, PEER_CONTROL, 1, 200);
    while (one->received[2][PEER_CONTROL] < ROUND_TRIPS) {
        if (sent < 16 && peers_queued(one->peers, 2, PEER_BULK) == 0)
            party_send(party, 1, 2, PEER_BULK, ++sent, each);
        party_turn(party);
    }
    unsigned at_end = two->received[1][PEER_BULK];
    while (sent < 16) {
        WAIT_FOR(party, peers_queued(one->peers, 2, PEER_BULK) == 0);
        party_send(party, 1, 2, PEER_BULK, ++sent, each);
    }
    WAIT_FOR(party, two->received[1][PEER_BULK] == 16);
    assert_false(two->out_of_order);
    assert_true(at_end < 16);
}

static int option_of(int fd, int option)
{
    int value = 0;
    socklen_t length = sizeof value;

    assert_int_equal(getsockopt(fd, IPPROTO_TCP, option, &value, &length), 0);
    return value;
}

static void sockets_get_nodelay_and_a_timeout(void **state)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    (void)state;
    address_tune(fd, 1234);
    assert_int_equal(option_of(fd, TCP_NODELAY), 1);
    assert_int_equal(option_of(fd, TCP_USER_TIMEOUT), 1234);
    address_tune_bulk(fd);
    assert_in_range(option_of(fd, TCP_NOTSENT_LOWAT), 1, 1 << 20);
    close(fd);
}

static void an_address_in_use_is_named_in_the_error(void **state)
{
    struct party *party = *state;
    struct member *one = &party->members[1];
    struct peers_settings settings = {.self = &one->self};
    struct peers_ports ports = {0};
    struct failure failure = {{0}};
    struct peers *peers = NULL;

    party->count = 1;
    party_start(party, 1);
    assert_int_equal(peers_open(&party->loop, &settings, &ports, &peers, &failure), ERROR_IO);
    assert_non_null(strstr(failure.text, "127.0.0.1 port"));
    assert_null(peers);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, party_setup, party_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(frames_arrive_in_order_in_both_directions),
        TEST(a_frame_may_be_empty),
        TEST(the_largest_frames_arrive_whole),
        TEST(frames_can_be_sent_from_the_receive_callback),
        TEST(a_refusal_is_reported_at_both_ends),
        TEST(an_owner_may_answer_late),
        TEST(no_frame_leaves_before_the_channel_is_up),
        TEST(swapped_addresses_are_reported),
        TEST(a_node_that_dials_itself_reports_it),
        TEST(a_node_that_is_added_later_is_connected),
        TEST(a_removed_node_gets_the_queued_frames_and_no_more),
        TEST(a_node_can_be_removed_while_its_hello_is_pending),
        TEST(a_node_that_has_moved_is_found),
        TEST(dialling_a_node_that_has_left_reports_no_refusal),
        TEST(an_unknown_node_is_refused),
        TEST(another_protocol_is_refused),
        TEST(a_node_that_does_not_know_the_active_format_is_refused),
        TEST(a_node_that_knows_the_active_format_is_accepted),
        TEST(a_lost_node_is_noticed_immediately_and_reconnected),
        TEST(a_node_is_found_without_the_name_service),
        TEST(a_new_introduction_reopens_all_connections),
        TEST(a_full_queue_drops_frames),
        TEST(an_orderly_close_delivers_the_queued_frames),
        TEST(bulk_does_not_delay_control),
        cmocka_unit_test(sockets_get_nodelay_and_a_timeout),
        TEST(an_address_in_use_is_named_in_the_error),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
