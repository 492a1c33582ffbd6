// SPDX-License-Identifier: Apache-2.0
// Tests of the certificate expiry warning: when it begins, what it says, and how often it is
// logged.
#include "edge/expiry.h"

#include "tests/unit/cmocka_test.h"

static const uint64_t day_s = 86400, end_s = 1900000000;

static void the_warning_begins_weeks_before_expiry(void **state)
{
    const struct tls_expiry expiry = {.end_s = end_s};

    (void)state;
    assert_int_equal(expiry_state(CERTIFICATE_FOR_PEERS, expiry, end_s - 28 * day_s), EXPIRY_FAR);
    assert_int_equal(expiry_state(CERTIFICATE_FOR_PEERS, expiry, end_s - 28 * day_s + 1),
                     EXPIRY_NEAR);
    assert_int_equal(expiry_state(CERTIFICATE_FOR_CLIENTS, expiry, end_s - 14 * day_s), EXPIRY_FAR);
    assert_int_equal(expiry_state(CERTIFICATE_FOR_CLIENTS, expiry, end_s - 14 * day_s + 1),
                     EXPIRY_NEAR);
    assert_int_equal(expiry_state(CERTIFICATE_FOR_PEERS, expiry, end_s), EXPIRY_NEAR);
    assert_int_equal(expiry_state(CERTIFICATE_FOR_PEERS, expiry, end_s + 1), EXPIRY_PAST);
}

static void the_warning_names_node_option_and_date(void **state)
{
    struct tls_expiry expiry = {.end_s = end_s, .part = TLS_AUTHORITY};
    char warning[EXPIRY_WARNING_MAX];

    (void)state;
    assert_true(expiry_warning(7, CERTIFICATE_FOR_PEERS, expiry, end_s - 1, warning));
    assert_string_equal(
        warning,
        "the authority's certificate in --peer-authority of node 7 expires on "
        "2030-03-17 at 17:46 UTC: renew it, or new connections between nodes will fail");
    expiry.end_s = 0;
    assert_false(expiry_warning(7, CERTIFICATE_FOR_PEERS, expiry, end_s, warning));
    expiry.end_s = UINT64_MAX;
    assert_false(expiry_warning(7, CERTIFICATE_FOR_PEERS, expiry, end_s, warning));
}

static void the_log_repeats_a_warning_daily_and_when_it_changes(void **state)
{
    struct expiry_reminder reminder = {0};

    (void)state;
    assert_false(expiry_remind(&reminder, EXPIRY_FAR, end_s, end_s - 40 * day_s));
    assert_true(expiry_remind(&reminder, EXPIRY_NEAR, end_s, end_s - day_s));
    assert_false(expiry_remind(&reminder, EXPIRY_NEAR, end_s, end_s - 1));
    assert_true(expiry_remind(&reminder, EXPIRY_NEAR, end_s, end_s));
    assert_true(expiry_remind(&reminder, EXPIRY_PAST, end_s, end_s + 1));
    assert_false(expiry_remind(&reminder, EXPIRY_PAST, end_s, end_s + 2));
    assert_true(expiry_remind(&reminder, EXPIRY_PAST, end_s - 1, end_s + 3));
    assert_false(expiry_remind(&reminder, EXPIRY_FAR, end_s + 90 * day_s, end_s + 4));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_warning_begins_weeks_before_expiry),
        cmocka_unit_test(the_warning_names_node_option_and_date),
        cmocka_unit_test(the_log_repeats_a_warning_daily_and_when_it_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
