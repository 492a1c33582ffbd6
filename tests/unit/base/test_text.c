// SPDX-License-Identifier: Apache-2.0
// UTF-8 validation, the error table, hashes, quoting, amounts and near misses.
#include <stdio.h>
#include <string.h>

#include "base/errors.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/text.h"
#include "base/utf8.h"
#include "tests/unit/cmocka_test.h"

static void utf8_accepts_every_length(void **state)
{
    (void)state;
    assert_true(utf8_valid("", 0));
    assert_true(utf8_valid("plain ascii, longer than eight", 30));
    assert_true(utf8_valid("\xc2\x80 \xe2\x82\xac \xf0\x9f\x98\x80", 11));
}

static void utf8_refuses_what_rfc_3629_refuses(void **state)
{
    static const char *const bad[] = {"\xc0\xaf",         "\xed\xa0\x80", "\xf4\x90\x80\x80",
                                      "\xe2\x82",         "\x80",         "\xff",
                                      "\xf8\x88\x80\x80", "\xe0\x80\xaf", "12345678\xc3"};

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_false(utf8_valid(bad[i], strlen(bad[i])));
}

static void utf8_next_does_not_advance_at_invalid_bytes(void **state)
{
    const uint8_t bytes[] = {'a', 0xff};
    const uint8_t *at = bytes;
    uint32_t code_point;

    (void)state;
    assert_true(utf8_next(&at, bytes + 2, &code_point));
    assert_int_equal(code_point, 'a');
    assert_false(utf8_next(&at, bytes + 2, &code_point));
    assert_ptr_equal(at, bytes + 1);
}

static void every_error_is_complete_and_unique(void **state)
{
    (void)state;
    for (unsigned i = 0; i < ERROR_COUNT; i++) {
        const struct error_entry *entry = error_entry((enum error)i);
        assert_non_null(entry->code);
        assert_true(entry->status >= 200 && entry->status < 600);
        assert_int_equal(error_by_slug(entry->slug), i);
        assert_true(entry->title[strlen(entry->title) - 1] != '.');
    }
    assert_int_equal(error_by_slug("no such slug"), ERROR_COUNT);
}

// The state stores outcomes with these numbers, so they never change.
static void errors_keep_their_numbers(void **state)
{
    static const char first_release[] =
        "ok bad-request bad-path bad-query bad-header bad-json bad-arguments invalid-acl "
        "session-required unauthenticated no-auth quota-exceeded session-denied cross-origin "
        "tls-required no-node not-found no-member method-not-allowed request-timeout "
        "node-exists not-empty no-children-for-ephemerals runtime-inconsistency lock-held "
        "lock-differs credential-taken access-full member-exists last-voter quorum-at-risk "
        "no-peer-address not-level session-expired history-gone length-required bad-version "
        "precondition-failed lock-lost future-position body-too-large uri-too-long "
        "unsupported-encoding misdirected too-many-nodes wrong-value key-reused keys-full "
        "sessions-full too-many-requests rate-limited headers-too-large internal overloaded "
        "starting draining no-leader behind outcome-unknown disk-full io corrupt foreign "
        "locked missing usage ";
    char slugs[sizeof first_release] = "";
    size_t length = 0;

    (void)state;
    for (unsigned i = 0; i < 66; i++)
        length += (size_t)snprintf(slugs + length, sizeof slugs - length, "%s ",
                                   error_entry((enum error)i)->slug);
    assert_string_equal(slugs, first_release);
}

static void errors_carry_zookeepers_codes(void **state)
{
    (void)state;
    assert_int_equal(error_entry(ERROR_NO_NODE)->zk, -101);
    assert_int_equal(error_entry(ERROR_BAD_VERSION)->zk, -103);
    assert_int_equal(error_entry(ERROR_NODE_EXISTS)->zk, -110);
    assert_int_equal(error_entry(ERROR_NOT_EMPTY)->zk, -111);
    assert_string_equal(error_entry(ERROR_NO_NODE)->code, "NONODE");
}

static void digest_does_not_depend_on_order_and_can_be_undone(void **state)
{
    struct hash128 a = hash128("a", 1, 0), b = hash128("b", 1, 0), zero = {0};
    struct hash128 ab = hash128_add(hash128_add(zero, a), b);
    struct hash128 ba = hash128_add(hash128_add(zero, b), a);

    (void)state;
    assert_true(hash128_equal(ab, ba));
    assert_false(hash128_equal(ab, a));
    assert_true(hash128_equal(hash128_subtract(ab, b), a));
}

static void quoting_escapes_and_cuts(void **state)
{
    char into[LOG_QUOTED_MAX];
    char longer[2 * LOG_QUOTED_MAX];

    (void)state;
    assert_string_equal(log_quote(into, "a \"b\"\n"), "\"a \\\"b\\\"\\x0a\"");
    memset(longer, 'x', sizeof longer);
    longer[sizeof longer - 1] = '\0';
    assert_true(strlen(log_quote(into, longer)) < LOG_QUOTED_MAX);
}

static void amount_is_digits_and_a_unit(void **state)
{
    static const char *const bad[] = {"",
                                      "s",
                                      "5",
                                      "5d",
                                      "5 s",
                                      " 5s",
                                      "+5s",
                                      "-5s",
                                      "1.5s",
                                      "0x5s",
                                      "18446744073709551616ms",
                                      "18446744073709552s"};
    static const struct text_unit units[] = {{"ms", 1}, {"s", 1000}, {"m", 60000}, {NULL, 0}};
    uint64_t ms;

    (void)state;
    assert_true(text_amount("010m", units, &ms));
    assert_int_equal(ms, 600000);
    assert_true(text_amount("18446744073709551615ms", units, &ms));
    assert_int_equal(ms, UINT64_MAX);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_false(text_amount(bad[i], units, &ms));
}

static void distance_counts_edits(void **state)
{
    char longer[200] = {0};

    (void)state;
    assert_int_equal(text_distance("listen", "listen"), 0);
    assert_int_equal(text_distance("kitten", "sitting"), 3);
    assert_int_equal(text_distance("", "raw"), 3);
    memset(longer, 'x', sizeof longer - 1);
    assert_int_equal(text_distance("x", longer), 63);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(utf8_accepts_every_length),
        cmocka_unit_test(utf8_refuses_what_rfc_3629_refuses),
        cmocka_unit_test(utf8_next_does_not_advance_at_invalid_bytes),
        cmocka_unit_test(every_error_is_complete_and_unique),
        cmocka_unit_test(errors_keep_their_numbers),
        cmocka_unit_test(errors_carry_zookeepers_codes),
        cmocka_unit_test(digest_does_not_depend_on_order_and_can_be_undone),
        cmocka_unit_test(quoting_escapes_and_cuts),
        cmocka_unit_test(amount_is_digits_and_a_unit),
        cmocka_unit_test(distance_counts_edits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
