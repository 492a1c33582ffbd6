// SPDX-License-Identifier: Apache-2.0
// Tests of parsing addresses and of comparing host names.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "base/host_port.h"

static void an_address_is_parsed_and_normalized(void **context)
{
    static const struct {
        const char *text, *written;
    } cases[] = {
        {"a.example", "a.example:2190"},         {"a:1", "a:1"},
        {"A.Example", "a.example:2190"},         {"10.0.0.1:65535", "10.0.0.1:65535"},
        {"[2001:db8::3]", "[2001:db8::3]:2190"}, {"[::1]:7", "[::1]:7"},
    };

    (void)context;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[HOST_PORT_MAX];
        struct host_port place;
        assert_true(host_port_parse(cases[i].text, strlen(cases[i].text), 2190, &place));
        host_port_text(place.host, place.port, text);
        assert_string_equal(text, cases[i].written);
    }
}

static void malformed_addresses_are_refused(void **context)
{
    static const char *const texts[] = {"",    ":1",  "a:",   "a:0",  "a:65536",  "a:x", "::1",
                                        "a b", "a/b", "[]:1", "[::1", "http://a", "a@b", "a\tb"};
    char long_name[HOST_MAX + 1];
    struct host_port place;

    (void)context;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_false(host_port_parse(texts[i], strlen(texts[i]), 2190, &place));
    memset(long_name, 'a', HOST_MAX);
    assert_false(host_port_parse(long_name, HOST_MAX, 2190, &place));
    assert_true(host_port_parse(long_name, HOST_MAX - 1, 2190, &place));
}

static void a_host_may_be_qualified_or_not(void **context)
{
    (void)context;
    assert_true(host_is_same("n2", "N2.example"));
    assert_true(host_is_same("n2.example", "n2"));
    assert_false(host_is_same("n2.example", "n2.test"));
    assert_false(host_is_same("n2", "n22"));
    assert_false(host_is_same("", "n2"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_address_is_parsed_and_normalized),
        cmocka_unit_test(malformed_addresses_are_refused),
        cmocka_unit_test(a_host_may_be_qualified_or_not),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
