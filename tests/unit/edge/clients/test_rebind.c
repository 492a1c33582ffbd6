// SPDX-License-Identifier: Apache-2.0
// The rule for taking a session over. tests/cluster/test_late_binds.py covers real sockets.
#include "edge/clients/rebind.h"

#include "tests/unit/cmocka_test.h"

static const uint64_t ms = 1000000;
static const uint64_t sent_ns = 1000000000000;
static const uint64_t minute_ns = 60000000000;
static const struct rebind_request waiting = {.sent_ns = 1000000000000};
static const struct rebind_request closed = {.sent_ns = 1000000000000, .closed = true};

static void waiting_client_replaces_only_an_older_binding(void **state)
{
    uint64_t limit_ns = sent_ns + REBIND_NEWS_MS * ms;

    (void)state;
    assert_true(rebind_is_allowed(waiting, 0, sent_ns));
    assert_true(rebind_is_allowed(waiting, limit_ns, sent_ns + minute_ns));
    assert_false(rebind_is_allowed(waiting, limit_ns + 1, limit_ns + 1));
}

static void closed_request_must_be_recent_and_newer_than_the_binding(void **state)
{
    uint64_t limit_ns = sent_ns + REBIND_CLOSED_NEWS_MS * ms;
    uint64_t abandoned_ns = sent_ns + REBIND_PATIENCE_MS * ms + 1;

    (void)state;
    assert_true(rebind_is_allowed(closed, limit_ns, abandoned_ns - 1));
    assert_false(rebind_is_allowed(closed, limit_ns + 1, limit_ns + 1));
    assert_false(rebind_is_allowed(closed, 0, abandoned_ns));
}

static void only_an_abandoned_request_gets_a_longer_grace(void **state)
{
    (void)state;
    assert_int_equal(rebind_grace_ms(waiting, 0, sent_ns + minute_ns), 0);
    assert_int_equal(rebind_grace_ms(closed, 0, sent_ns + ms), 0);
    assert_int_equal(rebind_grace_ms(closed, 0, sent_ns + minute_ns), REBIND_GRACE_MS);
    assert_int_equal(rebind_grace_ms(closed, 9000, sent_ns + minute_ns), 9000);
}

static void request_without_a_tcp_socket_counts_from_when_it_was_read(void **state)
{
    struct rebind_request request = rebind_inspect(-1, 1);

    (void)state;
    assert_false(request.closed);
    assert_int_equal(request.sent_ns, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(waiting_client_replaces_only_an_older_binding),
        cmocka_unit_test(closed_request_must_be_recent_and_newer_than_the_binding),
        cmocka_unit_test(only_an_abandoned_request_gets_a_longer_grace),
        cmocka_unit_test(request_without_a_tcp_socket_counts_from_when_it_was_read),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
