// SPDX-License-Identifier: Apache-2.0
// Both ends of an HTTP/2 connection, joined in memory, for tests that would be too slow over
// sockets.
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "paxos/net/http2.h"
#include "tests/unit/cmocka_test.h"

struct talk {
    struct http2 *dialler, *listener;
    unsigned hellos, frames;
    uint64_t log_ends; // the sum over both hellos
    size_t bytes;
    bool refuses;
    char refused[SENTENCE_MAX];
};

static const struct introduction nobody = {.hello = {.protocol = PEER_PROTOCOL, .log_end = 7}};

static void on_hello(void *context, enum peer_channel channel,
                     const struct introduction *introduction)
{
    struct talk *talk = context;

    (void)channel;
    talk->hellos++;
    talk->log_ends += introduction->hello.log_end;
    if (talk->hellos == 1 && talk->refuses)
        http2_refuse(talk->listener, "no room");
    else if (talk->hellos == 1)
        http2_introduce(talk->listener, introduction);
}

static void on_frame(void *context, const void *data, size_t length)
{
    struct talk *talk = context;

    (void)data;
    talk->frames++;
    talk->bytes += length;
}

static void on_refused(void *context, const char *sentence)
{
    struct talk *talk = context;

    memcpy(talk->refused, sentence, strlen(sentence) + 1);
}

static const struct http2_events events = {
    .hello = on_hello,
    .frame = on_frame,
    .refused = on_refused,
};

static int setup(void **state)
{
    struct talk *talk = memory_zalloc(sizeof *talk);

    talk->dialler = http2_dial(&nobody.hello, PEER_BULK, "node:1", false, NULL, &events, talk);
    talk->listener = http2_accept(&nobody.hello, NULL, &events, talk);
    http2_introduce(talk->dialler, &nobody);
    *state = talk;
    return 0;
}

static int teardown(void **state)
{
    struct talk *talk = *state;

    http2_free(talk->dialler);
    http2_free(talk->listener);
    free(talk);
    return 0;
}

// Passes the pending output of `from` to `to`, and returns its size. Clears `*useful` if the
// connection is to end.
static size_t carry(struct http2 *from, struct http2 *to, bool *useful)
{
    struct buffer bytes = {0};

    *useful = http2_pull(from, &bytes, 256 << 10) && *useful;
    if (bytes.length > 0)
        *useful = http2_receive(to, bytes.data, bytes.length) && *useful;
    size_t length = bytes.length;
    buffer_deinit(&bytes);
    return length;
}

static bool converse(struct talk *talk)
{
    bool useful = true;

    while (useful && carry(talk->dialler, talk->listener, &useful) +
                             carry(talk->listener, talk->dialler, &useful) >
                         0)
        ;
    return useful;
}

static void frames_arrive_and_flow_control_windows_reopen(void **state)
{
    struct talk *talk = *state;
    const size_t each = 5 << 20;
    uint8_t *data = memory_zalloc(each);

    assert_true(converse(talk));
    assert_int_equal(talk->hellos, 2);
    assert_int_equal(talk->log_ends, 2 * nobody.hello.log_end);
    for (unsigned i = 0; i < 20; i++) {
        http2_send(talk->dialler, data, each);
        assert_true(converse(talk));
        assert_int_equal(http2_queued(talk->dialler), 0);
    }
    assert_int_equal(talk->frames, 20);
    assert_int_equal(talk->bytes, 20 * each);
    free(data);
}

// Data frames earn an allowance for other HTTP/2 frames, so normal overhead never ends a
// connection, however long it lasts.
static void overhead_frames_are_allowed_in_proportion_to_data(void **state)
{
    static const uint8_t window_update[] = {0, 0, 4, 8, 0, 0, 0, 0, 0, 0, 0, 0, 1};
    struct talk *talk = *state;
    uint8_t data[1000] = {0};

    assert_true(converse(talk));
    for (unsigned i = 0; i < 5000; i++) {
        http2_send(talk->dialler, data, sizeof data);
        assert_true(converse(talk));
        assert_true(http2_receive(talk->dialler, window_update, sizeof window_update));
        assert_true(http2_receive(talk->listener, window_update, sizeof window_update));
    }
    assert_int_equal(talk->frames, 5000);
    bool useful = true;
    for (unsigned i = 0; i < 5000 && useful; i++)
        useful = http2_receive(talk->dialler, window_update, sizeof window_update);
    assert_false(useful);
    assert_non_null(http2_problem(talk->dialler));
}

static void a_refusal_ends_the_connection(void **state)
{
    struct talk *talk = *state;

    talk->refuses = true;
    assert_false(converse(talk));
    assert_string_equal(talk->refused, "no room");
    assert_int_equal(talk->hellos, 1);
    assert_null(http2_problem(talk->dialler));
}

// The dialler's process may be dead by the time its hello is read, and a newer process of that node
// may already be known.
static void a_hello_is_reported_only_after_the_dialler_has_answered(void **state)
{
    struct talk *talk = *state;
    bool useful = true;

    assert_true(carry(talk->dialler, talk->listener, &useful) > 0);
    assert_true(useful);
    assert_int_equal(talk->hellos, 0);
    assert_true(converse(talk));
    assert_int_equal(talk->hellos, 2);
}

static void a_goodbye_reaches_the_other_end(void **state)
{
    struct talk *talk = *state;

    assert_true(converse(talk));
    assert_false(http2_farewell(talk->listener));
    http2_goodbye(talk->dialler);
    converse(talk);
    assert_true(http2_farewell(talk->listener));
    assert_false(http2_farewell(talk->dialler));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(frames_arrive_and_flow_control_windows_reopen),
        TEST(overhead_frames_are_allowed_in_proportion_to_data),
        TEST(a_refusal_ends_the_connection),
        TEST(a_hello_is_reported_only_after_the_dialler_has_answered),
        TEST(a_goodbye_reaches_the_other_end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
