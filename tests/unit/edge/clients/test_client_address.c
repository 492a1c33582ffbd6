// SPDX-License-Identifier: Apache-2.0
// Tests of client addresses: their text form, and which ones are local or near.
#include "tests/unit/api/check.h"

#include <arpa/inet.h>

#include "edge/clients/client_address.h"

static const char *written(const struct client_address *address)
{
    static char text[INET6_ADDRSTRLEN];

    client_address_write(address, text);
    return text;
}

static void an_address_is_written_without_its_port(void **state)
{
    struct client_address v4 = {.v4 = {.sin_family = AF_INET, .sin_port = 80}};
    struct client_address v6 = {.v6 = {.sin6_family = AF_INET6, .sin6_port = 80}};

    (void)state;
    inet_pton(AF_INET, "10.2.0.14", &v4.v4.sin_addr);
    assert_string_equal(written(&v4), "10.2.0.14");
    inet_pton(AF_INET6, "2001:db8::7", &v6.v6.sin6_addr);
    assert_string_equal(written(&v6), "2001:db8::7");
    inet_pton(AF_INET6, "::ffff:10.2.0.14", &v6.v6.sin6_addr);
    assert_string_equal(written(&v6), "10.2.0.14");
}

static void a_non_ip_address_is_written_as_empty_text(void **state)
{
    const struct client_address local = {.any.sa_family = AF_UNIX};

    (void)state;
    assert_string_equal(written(&local), "");
}

static bool is_local(int family, const char *text)
{
    struct client_address address = {.any.sa_family = (sa_family_t)family};

    assert_int_equal(
        inet_pton(family, text,
                  family == AF_INET ? (void *)&address.v4.sin_addr : (void *)&address.v6.sin6_addr),
        1);
    return client_address_is_local(&address);
}

static void only_loopback_addresses_are_local(void **state)
{
    (void)state;
    assert_true(is_local(AF_INET, "127.0.0.1") && is_local(AF_INET, "127.9.9.9"));
    assert_true(is_local(AF_INET6, "::1") && is_local(AF_INET6, "::ffff:127.0.0.1"));
    assert_false(is_local(AF_INET, "10.2.0.14") || is_local(AF_INET, "128.0.0.1"));
    assert_false(is_local(AF_INET6, "2001:db8::1") || is_local(AF_INET6, "::ffff:10.2.0.14"));
}

static void this_machine_is_near(void **state)
{
    const struct client_address own = {
        .v4 = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)}};
    const struct client_address none = {.any.sa_family = AF_UNIX};

    (void)state;
    assert_true(client_address_is_near(&own));
    assert_false(client_address_is_near(&none));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_address_is_written_without_its_port),
        cmocka_unit_test(a_non_ip_address_is_written_as_empty_text),
        cmocka_unit_test(only_loopback_addresses_are_local),
        cmocka_unit_test(this_machine_is_near),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
