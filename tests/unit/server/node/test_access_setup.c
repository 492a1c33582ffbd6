// SPDX-License-Identifier: Apache-2.0
// Whether a node's options say that only its own machine can reach it.
#include "server/node/access_setup.h"

#include "tests/unit/cmocka_test.h"

static bool is_local(const char *listen, const char *published, const char *peers,
                     const char *peer_address)
{
    struct options options = {.listen = listen,
                              .tls_listen = "",
                              .published = published,
                              .peers = peers,
                              .peer_address = peer_address};
    struct peer_list list;
    struct failure failure = {0};

    assert_int_equal(peer_list_parse(peers, &list, &failure), ERROR_OK);
    return access_setup_is_local(&options, &list);
}

static void a_loopback_address_is_local(void **state)
{
    (void)state;
    assert_true(is_local("127.0.0.1:2181", "", "", ""));
    assert_true(is_local("127.1:2181", "", "", ""));
    assert_true(is_local("localhost:0", "", "", ""));
    assert_true(is_local("[::1]:2181", "", "", ""));
    assert_false(is_local("*:2181", "", "", ""));
    assert_false(is_local("0.0.0.0:2181", "", "", ""));
    assert_false(is_local("[::]:2181", "", "", ""));
    assert_false(is_local("10.0.0.1:2181", "", "", ""));
    assert_false(is_local("a.example:2181", "", "", ""));
}

static void a_node_with_remote_peers_is_not_local(void **state)
{
    (void)state;
    assert_true(is_local("127.0.0.1:2181", "", "127.0.0.1:2281,127.0.0.1:2282", ""));
    assert_false(is_local("127.0.0.1:2181", "", "127.0.0.1:2281,b.example", ""));
    assert_true(is_local("127.0.0.1:2181", "", "", "127.0.0.1:2281"));
    assert_false(is_local("127.0.0.1:2181", "", "", "a.example"));
}

static void the_published_address_overrides_listen_and_peers(void **state)
{
    (void)state;
    assert_true(is_local("0.0.0.0:2181", "127.0.0.1:2181", "n1,n2,n3", ""));
    assert_false(is_local("127.0.0.1:2181", "0.0.0.0:2181", "", ""));
    assert_false(is_local("0.0.0.0:2181", "192.0.2.7:2181", "n1,n2,n3", ""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_loopback_address_is_local),
        cmocka_unit_test(a_node_with_remote_peers_is_not_local),
        cmocka_unit_test(the_published_address_overrides_listen_and_peers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
