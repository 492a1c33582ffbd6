// SPDX-License-Identifier: Apache-2.0
// Which nodes a member admits, and with which message it refuses the others.
#include "server/members/joining.h"

#include <string.h>

#include "tests/unit/cmocka_test.h"

enum { NOW_MS = 1000000 };

static const struct identity self = {.node = 1, .cluster = "ours", .member_count = 1};

static struct members rows(void)
{
    return (struct members){
        .count = 2,
        .row = {{.node = 1, .role = MEMBER_VOTER, .address = "a:2190"},
                {.node = 8, .role = MEMBER_SPARE, .address = "h:2190", .incarnation = "h"}},
        .invited_count = 1,
        .invited = {{.until_ms = NOW_MS + 1, .address = "d:2190"}},
        .given = 1,
        .last = 9,
        .departures = 1};
}

static struct hello blank(const char *host)
{
    struct hello hello = {.address = {.port = 2190}, .incarnation = "new"};

    memcpy(hello.address.host, host, strlen(host));
    return hello;
}

static void expect_of(const struct joining_view *view, const struct hello *hello,
                      const char *sentence)
{
    struct failure failure = {0};
    enum error error = joining_judge(view, hello, &failure);

    assert_int_equal(error, sentence == NULL ? ERROR_OK : ERROR_FOREIGN);
    if (sentence != NULL && strstr(failure.text, sentence) == NULL)
        fail_msg("\"%s\" does not say \"%s\"", failure.text, sentence);
}

// Like `expect_of`, with a view in which all other members are silent.
static void expect(const struct members *members, const struct hello *hello, bool proven,
                   uint64_t wall_ms, const char *sentence)
{
    struct joining_view view = {
        .identity = &self, .members = members, .expected = proven, .wall_ms = wall_ms};

    for (size_t i = 1; i < members->count; i++)
        view.silent_ms[i] = 1;
    expect_of(&view, hello, sentence);
}

static void admitted_node_needs_no_invitation_at_its_address(void **state)
{
    const struct members members = rows();
    struct hello admitted = blank("h"), moved = blank("e");

    (void)state;
    expect(&members, &admitted, false, NOW_MS, "not invited");
    memcpy(admitted.incarnation, members.row[1].incarnation, sizeof admitted.incarnation);
    memcpy(moved.incarnation, members.row[1].incarnation, sizeof moved.incarnation);
    expect(&members, &admitted, false, NOW_MS, NULL);
    expect(&members, &moved, false, NOW_MS, "not invited");
}

static void node_with_a_certificate_or_an_invitation_joins(void **state)
{
    const struct members members = rows();
    const struct hello invited = blank("d"), other = blank("e"), nowhere = {.node = 5};
    struct hello senseless = blank("e f\n");

    (void)state;
    expect(&members, &other, true, NOW_MS, NULL);
    expect(&members, &other, false, NOW_MS, "e:2190 is not invited");
    expect(&members, &invited, false, NOW_MS, NULL);
    expect(&members, &invited, false, NOW_MS + 1, "not invited");
    expect(&members, &nowhere, true, NOW_MS, "--peer-address");
    expect(&members, &senseless, true, NOW_MS, "--peer-address");
    senseless = blank("");
    expect(&members, &senseless, true, NOW_MS, "--peer-address");
}

static void listed_node_needs_no_invitation(void **state)
{
    const struct peer_list list = {.count = 2,
                                   .entries = {{.node = 1, .host = "a", .port = 2190},
                                               {.node = 2, .host = "b", .port = 2190}}};
    struct hello hello = blank("b");

    (void)state;
    assert_true(joining_is_listed(&list, &hello));
    hello.address.port++;
    assert_false(joining_is_listed(&list, &hello));
    hello = blank("c");
    assert_false(joining_is_listed(&list, &hello));
}

static void joining_needs_a_free_address_and_room_for_a_member(void **state)
{
    struct members members = rows();
    struct hello hello = blank("a");

    (void)state;
    expect(&members, &hello, true, NOW_MS, "node 1 is running at a:2190");
    hello = blank("h");
    expect(&members, &hello, true, NOW_MS, NULL);
    for (uint16_t node = 10; !members_full(&members, "e:2190"); node++)
        members.row[members.count++] = (struct member){.node = node, .role = MEMBER_SPARE};
    hello = blank("e");
    expect(&members, &hello, true, NOW_MS, "remove one");
    hello = blank("h");
    expect(&members, &hello, true, NOW_MS, NULL); // it replaces node 8
    hello = blank("e");
    memcpy(hello.incarnation, members.row[1].incarnation, sizeof hello.incarnation);
    expect(&members, &hello, true, NOW_MS, NULL); // it is node 8 itself
}

static void a_node_is_refused_when_no_number_is_left(void **state)
{
    const struct hello invited = blank("d"), other = blank("e");
    struct identity high = self;
    struct members members = rows();
    struct joining_view view = {.identity = &high, .members = &members, .expected = true};

    (void)state;
    members.last = 65535;
    expect(&members, &invited, true, NOW_MS, "all member numbers are used up");
    high.initial_members[high.initial_member_count++] = 65535;
    expect_of(&view, &other, NULL);
    expect(&members, &other, true, NOW_MS, "all member numbers are used up");
    members.freed = 9;
    expect(&members, &other, true, NOW_MS, NULL);
}

static void member_that_answers_cannot_be_replaced(void **state)
{
    const struct members members = rows();
    struct joining_view view = {.identity = &self, .members = &members, .expected = true};
    struct hello hello = blank("h");

    (void)state;
    expect_of(&view, &hello, "node 8 is running at h:2190");
    memcpy(hello.incarnation, members.row[1].incarnation, sizeof hello.incarnation);
    expect_of(&view, &hello, NULL); // it is node 8 itself
    hello.address.port++;
    expect_of(&view, &hello, "at h:2191 has a copy of the data directory of node 8");
}

static void admitted_node_has_a_minute_to_connect(void **state)
{
    const struct members members = rows();
    struct joining_view view = {.identity = &self,
                                .members = &members,
                                .silent_ms = {0, 59999},
                                .awaited = {false, true},
                                .expected = true};
    struct hello hello = blank("h");

    (void)state;
    expect_of(&view, &hello, "node 8, which is also new, is expected at h:2190");
    view.silent_ms[1]++;
    expect_of(&view, &hello, NULL);
    view.silent_ms[1] = 1;
    view.awaited[1] = false; // node 8 had connected, and is lost
    expect_of(&view, &hello, NULL);
    view.awaited[1] = true;
    memcpy(hello.incarnation, members.row[1].incarnation, sizeof hello.incarnation);
    expect_of(&view, &hello, NULL); // it is node 8 itself
    hello.address.port++;
    expect_of(&view, &hello, NULL); // node 8 was registered with a wrong address
}

static void no_node_is_admitted_if_the_quorum_is_lost(void **state)
{
    const struct members members = {.count = 3,
                                    .row = {{.node = 1, .role = MEMBER_VOTER, .address = "a:2190"},
                                            {.node = 2, .role = MEMBER_VOTER, .address = "b:2190"},
                                            {.node = 3, .role = MEMBER_VOTER, .address = "c:2190"}},
                                    .given = 7,
                                    .last = 3};
    struct joining_view view = {
        .identity = &self, .members = &members, .silent_ms = {0, 60000, 60000}, .expected = true};
    const struct hello hello = blank("c");

    (void)state;
    expect_of(&view, &hello, "1 of 3 voters is left: put a directory back");
    view.silent_ms[1] = 100; // node 2 may be back in a moment
    expect_of(&view, &hello, NULL);
    view.silent_ms[1] = 0;
    expect_of(&view, &hello, NULL);
}

static void member_that_is_not_known_here_yet_is_not_refused(void **state)
{
    const struct members members = rows();
    struct hello hello = {.node = 10, .cluster = "ours"};

    (void)state;
    expect(&members, &hello, false, NOW_MS, NULL);
    hello.node = 0;
    expect(&members, &hello, false, NOW_MS, NULL);
    hello.node = 9;
    expect(&members, &hello, true, NOW_MS, "node 9 was removed");
    hello.cluster[0] ^= 1;
    expect(&members, &hello, true, NOW_MS, "another cluster");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(admitted_node_needs_no_invitation_at_its_address),
        cmocka_unit_test(node_with_a_certificate_or_an_invitation_joins),
        cmocka_unit_test(listed_node_needs_no_invitation),
        cmocka_unit_test(joining_needs_a_free_address_and_room_for_a_member),
        cmocka_unit_test(a_node_is_refused_when_no_number_is_left),
        cmocka_unit_test(member_that_answers_cannot_be_replaced),
        cmocka_unit_test(admitted_node_has_a_minute_to_connect),
        cmocka_unit_test(no_node_is_admitted_if_the_quorum_is_lost),
        cmocka_unit_test(member_that_is_not_known_here_yet_is_not_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
