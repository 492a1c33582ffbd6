// SPDX-License-Identifier: Apache-2.0
// The addresses of this node and of the other members, when several sources disagree.
#include "server/members/addresses.h"

#include <string.h>

#include "storage/durable/identity.h"
#include "tests/unit/cmocka_test.h"

static const struct peer_list list = {
    .count = 2,
    .entries = {{.node = 1, .host = "a", .port = 1}, {.node = 3, .host = "c", .port = 1}}};

static struct host_port at(const char *host)
{
    struct host_port place = {.port = 1};

    memcpy(place.host, host, strlen(host));
    return place;
}

static void expect_own(const struct own_address *own, const char *host)
{
    const char *source;
    const struct host_port place = addresses_own(own, &source);

    assert_string_equal(place.host, host);
    assert_int_equal(place.port, host[0] == '\0' ? 0 : 1);
}

static void own_address_comes_from_the_first_source_that_has_one(void **state)
{
    const char *source;
    struct identity identity = {
        .node = 8, .member_count = 1, .members = {{.node = 8, .address = at("before")}}};
    struct own_address own = {
        .given = at("given"), .id = 3, .host = "a.example", .list = &list, .identity = &identity};

    (void)state;
    expect_own(&own, "given");
    own.given = (struct host_port){0};
    expect_own(&own, "c");
    own.id = 0;
    expect_own(&own, "a");
    own.host = "other";
    expect_own(&own, "before");
    identity.node = 3;
    expect_own(&own, "c");
    identity = (struct identity){0};
    assert_int_equal(addresses_own(&own, &source).port, PEER_PORT_DEFAULT);
    assert_string_equal(addresses_own(&own, &source).host, "other");
    assert_string_equal(source, "name of this host");
    own.list = &(const struct peer_list){0};
    expect_own(&own, "");
}

static void expect_at(const struct identity *identity, uint16_t node, const char *host)
{
    const struct cluster_member *member = identity_member(identity, node);

    assert_string_equal(member->address.host, host);
    assert_int_equal(member->address.port, host[0] == '\0' ? 0 : 1);
}

// In `rows`, node 3 is lost, and node 2, with an empty directory, has come to replace it at the
// same address.
static const struct members none = {0};
static const struct members rows = {
    .count = 3,
    .row = {{.node = 1, .incarnation = "1", .address = "a:1"},
            {.node = 2, .incarnation = "2", .address = "c:1", .replaces = 3},
            {.node = 3, .incarnation = "3", .address = "c:1"}}};

static void a_replacement_takes_over_the_address(void **state)
{
    struct identity identity = {.node = 1, .initial_member_count = 2, .initial_members = {1, 3}};

    (void)state;
    addresses_follow(&identity, &none, &rows);
    addresses_take_list(&identity, &list);
    assert_int_equal(identity.member_count, 3);
    expect_at(&identity, 1, "a");
    expect_at(&identity, 2, "c");
    expect_at(&identity, 3, "");
}

static void an_announced_address_counts_until_the_row_changes(void **state)
{
    const struct host_port place = at("c"), moved = at("d");
    struct identity identity = {.node = 1, .initial_member_count = 2, .initial_members = {1, 3}};
    struct members next = rows;

    (void)state;
    addresses_follow(&identity, &none, &rows);
    assert_true(addresses_assign(&identity, 3, &place)); // node 3's directory was found again
    assert_false(addresses_assign(&identity, 3, &place));
    expect_at(&identity, 2, "");
    assert_true(addresses_assign(&identity, 1, &moved));
    addresses_follow(&identity, &rows, &next);
    expect_at(&identity, 3, "c");
    expect_at(&identity, 1, "d");
    memcpy(next.row[0].address, "e:1", 4);
    addresses_follow(&identity, &rows, &next);
    expect_at(&identity, 1, "e");
    assert_false(addresses_assign(&identity, 1, &(const struct host_port){0}));
}

// This holds for initial members only: a node that joined with another --peers can have a number
// that this list gives to another address.
static void the_list_has_newer_addresses_than_the_rows(void **state)
{
    struct identity identity = {.node = 1, .initial_member_count = 2, .initial_members = {1, 3}};
    struct members old = rows;

    (void)state;
    memcpy(old.row[0].address, "old:1", 6);
    addresses_follow(&identity, &none, &old);
    expect_at(&identity, 1, "old");
    addresses_take_list(&identity, &list);
    expect_at(&identity, 1, "a");
    expect_at(&identity, 2, "c");
    identity.initial_members[0] = 2;
    addresses_follow(&identity, &none, &old);
    addresses_take_list(&identity, &list);
    expect_at(&identity, 1, "old"); // node 1 is not an initial member here
}

static void all_known_addresses_of_a_member_are_tried_in_turn(void **state)
{
    struct identity identity = {.node = 1, .initial_member_count = 1, .initial_members = {3}};
    const struct host_port moved = at("moved");
    struct members old = {.count = 2,
                          .row = {{.node = 1, .incarnation = "1", .address = "a:1"},
                                  {.node = 3, .incarnation = "3", .address = "row:1"}}};
    struct addresses_known known = {.rows = &old, .list = &list};

    (void)state;
    addresses_follow(&identity, &none, &old);
    assert_true(addresses_try_next(&known, &identity, 3));
    expect_at(&identity, 3, "c");
    assert_true(addresses_try_next(&known, &identity, 3));
    expect_at(&identity, 3, "row");
    assert_false(addresses_note_announced(&known, &identity, 3,
                                          &moved)); // the current address may still work
    for (int i = 0; i < 2; i++) {
        expect_at(&identity, 3, "row");
        assert_true(addresses_try_next(&known, &identity, 3));
        expect_at(&identity, 3, "c");
        assert_true(addresses_try_next(&known, &identity, 3));
        expect_at(&identity, 3, "moved");
        assert_true(addresses_try_next(&known, &identity, 3));
    }
    assert_string_equal(addresses_announced(&known, 3).host, "moved");
    assert_int_equal(addresses_announced(&known, 1).port, 0);
    assert_false(addresses_try_next(&known, &identity, 1));
}

// The member is being dialled at an old address, and another node uses the one in its row.
static void a_member_without_a_usable_address_is_dialled_at_the_listed_one(void **state)
{
    struct identity identity = {.node = 1, .initial_member_count = 1, .initial_members = {3}};
    struct members old = {.count = 2,
                          .row = {{.node = 1, .incarnation = "1", .address = "row:1"},
                                  {.node = 3, .incarnation = "3", .address = "gone:1"}}};
    struct members now = old;
    struct addresses_known known = {.rows = &now, .list = &list};

    (void)state;
    addresses_follow(&identity, &none, &old);
    memcpy(now.row[1].address, "row:1", 6);
    expect_at(&identity, 3, "gone");
    assert_true(addresses_try_next(&known, &identity, 3));
    expect_at(&identity, 3, "c");
}

static void a_member_without_an_address_gets_the_one_that_it_announces(void **state)
{
    const struct host_port place = at("c");
    struct identity identity = {.node = 1};
    struct addresses_known known = {.rows = &rows, .list = &list};

    (void)state;
    addresses_follow(&identity, &none, &rows);
    assert_false(addresses_try_next(&known, &identity, 3)); // another node has that address
    assert_true(addresses_note_announced(&known, &identity, 3, &place));
    expect_at(&identity, 3, "c");
    expect_at(&identity, 2, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(own_address_comes_from_the_first_source_that_has_one),
        cmocka_unit_test(a_replacement_takes_over_the_address),
        cmocka_unit_test(an_announced_address_counts_until_the_row_changes),
        cmocka_unit_test(the_list_has_newer_addresses_than_the_rows),
        cmocka_unit_test(all_known_addresses_of_a_member_are_tried_in_turn),
        cmocka_unit_test(a_member_without_a_usable_address_is_dialled_at_the_listed_one),
        cmocka_unit_test(a_member_without_an_address_gets_the_one_that_it_announces),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
