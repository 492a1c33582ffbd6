// SPDX-License-Identifier: Apache-2.0
// Durations as people, Go and systemd write them.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "tests/unit/cmocka_test.h"

enum { ROUNDS = 20000, TEXT_MAX = 96 };

static int64_t ms_of(const char *text)
{
    int64_t ms = -1;

    return text_duration(text, &ms) == NULL ? ms : -1;
}

static void known_forms_have_their_value(void **state)
{
    static const struct {
        const char *text;
        int64_t ms;
    } good[] = {
        {"0s", 0},
        {"010m", 600000},
        {"0.5s", 500},
        {".5s", 500},
        {"0.001s", 1},
        {"1.5h", 5400000},
        {"0.00005m", 3},
        {"1.500000000000000000000000000s", 1500},
        {"1m0s", 60000},
        {"1m5ms", 60005},
        {"1h30m", 5400000},
        {"1h 30min", 5400000},
        {"2 hours 1sec", 7201000},
        {"7d", 604800000},
        {"1w1d", 691200000},
        {"9223372036854775807ms", INT64_MAX},
    };

    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++)
        assert_int_equal(ms_of(good[i].text), good[i].ms);
}

static void assert_refused(const char *const *texts, const char *reason)
{
    int64_t ms;

    for (; *texts != NULL; texts++) {
        assert_int_equal(ms_of(*texts), -1);
        assert_non_null(strstr(text_duration(*texts, &ms), reason));
    }
}

static void other_forms_are_refused_with_the_reason(void **state)
{
    (void)state;
    assert_refused((const char *[]){"",     "s",      "5",    "0.5",  "1h30", "1.s",   ".s",
                                    "1,5s", "1.2.3s", "-5s",  "+5s",  " 5s",  "5s ",   "5s\r",
                                    "0x5s", "1e3s",   "1M",   "1y",   "1mo",  "500us", "1m1m",
                                    "1s1h", "1 5s",   "1:30", "PT5S", NULL},
                   "with its unit");
    assert_refused((const char *[]){"0.5ms", "0.0001s", "1.0005s", "1m0.0000001s",
                                    "0.000000000000000000000000001d", NULL},
                   "milliseconds");
    assert_refused((const char *[]){"9223372036854775808ms", "18446744073709551617ms",
                                    "9223372036854776s", "9223372036854775.808s",
                                    "1s9223372036854775807ms", "99999999999w", NULL},
                   "shorter");
}

static void each_way_to_write_a_duration_gives_it_back(void **state)
{
    char text[TEXT_MAX];

    (void)state;
    for (uint64_t round = 0; round < ROUNDS; round++) {
        int64_t ms = (int64_t)(hash64(&round, sizeof round, 1) >> (1 + round % 63)), s = ms / 1000;
        snprintf(text, sizeof text, "%" PRId64 "ms", ms);
        assert_int_equal(ms_of(text), ms);
        snprintf(text, sizeof text, "%" PRId64 "h%" PRId64 "m%" PRId64 ".%03" PRId64 "s", s / 3600,
                 s / 60 % 60, s % 60, ms % 1000);
        assert_int_equal(ms_of(text), ms);
        snprintf(text, sizeof text, "%" PRId64 "d %" PRId64 "min %" PRId64 "ms", s / 86400,
                 s / 60 % 1440, ms % 60000);
        assert_int_equal(ms_of(text), ms);
        snprintf(text, sizeof text, "%" PRId64 ".%03" PRId64 "%ds", s, ms % 1000,
                 (int)(1 + round % 9));
        assert_int_equal(ms_of(text), -1);
    }
}

static void only_zeros_give_zero(void **state)
{
    static const char alphabet[] = "0019.. msdh";

    (void)state;
    for (uint64_t round = 0; round < ROUNDS; round++) {
        char text[TEXT_MAX] = "";
        uint64_t bits = hash64(&round, sizeof round, 2);
        for (size_t i = 0; i <= round % 9; i++, bits /= sizeof alphabet - 1)
            text[i] = alphabet[bits % (sizeof alphabet - 1)];
        int64_t ms = ms_of(text);
        assert_true(ms < 0 || (ms == 0) == (strpbrk(text, "19") == NULL));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(known_forms_have_their_value),
        cmocka_unit_test(other_forms_are_refused_with_the_reason),
        cmocka_unit_test(each_way_to_write_a_duration_gives_it_back),
        cmocka_unit_test(only_zeros_give_zero),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
