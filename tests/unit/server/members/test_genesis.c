// SPDX-License-Identifier: Apache-2.0
// Which nodes create a cluster, which are admitted, and with which message the others are refused.
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "server/members/genesis.h"
#include "storage/state/members.h"
#include "tests/unit/cmocka_test.h"

static struct peer_list list_of(const char *text)
{
    struct peer_list list;
    struct failure failure = {0};

    assert_int_equal(peer_list_parse(text, &list, &failure), ERROR_OK);
    return list;
}

static struct identity blank(uint16_t node)
{
    struct identity identity = {.node = node, .boot_count = 1};

    memset(identity.incarnation, node, sizeof identity.incarnation);
    return identity;
}

static void take(struct identity *identity, const struct genesis *genesis)
{
    memcpy(identity->cluster, genesis->cluster, sizeof identity->cluster);
    identity->founder_count = genesis->founder_count;
    memcpy(identity->founders, genesis->founders, sizeof genesis->founders);
    identity->member_count = genesis->count;
    memcpy(identity->members, genesis->members, sizeof genesis->members);
}

static struct genesis made_by_1(const struct peer_list *list)
{
    struct identity one = blank(1);
    struct hello hellos[2];
    struct genesis genesis;

    for (uint16_t node = 2; node <= 3; node++) {
        struct identity other = blank(node);
        hellos[3 - node] = genesis_hello(&other, list);
    }
    struct hello own = genesis_hello(&one, list);
    genesis_make(&own, hellos, 2, &genesis);
    return genesis;
}

static struct identity founded(uint16_t node, const struct peer_list *list)
{
    struct identity identity = blank(node);
    struct genesis genesis = made_by_1(list);

    take(&identity, &genesis);
    memcpy(identity.cluster, "the same cluster", sizeof identity.cluster);
    return identity;
}

static void genesis_lists_all_members_in_order_and_is_accepted(void **state)
{
    struct peer_list list = list_of("a,b,c");
    struct genesis genesis = made_by_1(&list), taken;
    struct identity two = blank(2);
    struct buffer frame = {0};
    struct failure failure = {0};

    (void)state;
    genesis_encode(&genesis, &frame);
    assert_int_equal(genesis_decode(frame.data, frame.length, &two, &list, &taken, &failure),
                     ERROR_OK);
    assert_memory_equal(taken.cluster, genesis.cluster, sizeof genesis.cluster);
    assert_int_equal(taken.count, 3);
    for (uint16_t i = 0; i < 3; i++) {
        assert_int_equal(taken.members[i].node, i + 1);
        assert_int_equal(taken.members[i].incarnation[0], i + 1);
    }
    buffer_deinit(&frame);
}

static void genesis_has_the_departures_only_for_a_member_of_format_19(void **state)
{
    struct peer_list list = list_of("a,b,c");
    struct identity one = founded(1, &list), eight = blank(8);
    struct members rows = {.departures = 5, .row = {{.node = 8}}};
    struct genesis genesis, taken;
    struct buffer frame = {0};
    struct failure failure = {0};

    (void)state;
    one.members[one.member_count++].node = 8;
    memcpy(one.members[3].incarnation, eight.incarnation, sizeof eight.incarnation);
    memcpy(rows.row[0].incarnation, eight.incarnation, sizeof eight.incarnation);
    genesis_of(&one, &genesis);
    assert_true(genesis_set_departures(&genesis, &one, &rows, 2)); // an initial member needs no row
    assert_false(genesis_set_departures(&genesis, &one, &rows, 8));
    rows.count = 1;
    for (uint64_t epoch = 0; epoch < 2; epoch++) {
        rows.row[0].epoch = epoch;
        assert_true(genesis_set_departures(&genesis, &one, &rows, 8));
        genesis_encode(&genesis, &frame);
        assert_int_equal(genesis_decode(frame.data, frame.length, &eight, &list, &taken, &failure),
                         ERROR_OK);
        assert_int_equal(taken.departures, epoch * 5);
    }
    buffer_deinit(&frame);
}

static void genesis_for_another_list_or_directory_is_refused(void **state)
{
    struct peer_list list = list_of("a,b,c"), longer = list_of("a,b,c,d");
    struct genesis genesis = made_by_1(&list), taken;
    struct identity two = blank(2);
    struct buffer frame = {0};
    struct failure failure = {0};

    (void)state;
    genesis_encode(&genesis, &frame);
    assert_int_equal(genesis_decode(frame.data, frame.length, &two, &longer, &taken, &failure),
                     ERROR_FOREIGN);
    two.incarnation[4] ^= 1;
    assert_int_equal(genesis_decode(frame.data, frame.length, &two, &list, &taken, &failure),
                     ERROR_FOREIGN);
    assert_non_null(strstr(failure.text, "another data directory"));
    buffer_deinit(&frame);
}

// Encodes the genesis of `one`, and asserts that `other` accepts it.
static void hand_over(const struct identity *one, const struct identity *other,
                      const struct peer_list *list, struct buffer *frame, struct genesis *taken)
{
    struct failure failure = {0};
    struct genesis genesis;

    genesis_of(one, &genesis);
    genesis_encode(&genesis, frame);
    assert_int_equal(genesis_decode(frame->data, frame->length, other, list, taken, &failure),
                     ERROR_OK);
}

static void a_spare_gets_its_number_and_the_addresses(void **state)
{
    struct peer_list list = list_of("a,b,c");
    struct identity one = founded(1, &list), new = blank(0);
    struct genesis taken;
    struct buffer frame = {0};

    (void)state;
    new.incarnation[0] = 88;
    one.members[one.member_count++] =
        (struct cluster_member){.node = 8, .address = {.host = "d.example", .port = 99}};
    memcpy(one.members[3].incarnation, new.incarnation, sizeof new.incarnation);
    hand_over(&one, &new, &list, &frame, &taken);
    const struct cluster_member *self = genesis_self(&taken, &new);
    assert_int_equal(self->node, 8);
    assert_string_equal(self->address.host, "d.example");
    assert_int_equal(self->address.port, 99);
    assert_int_equal(taken.founder_count, 3);
    assert_int_equal(taken.founders[2], 3);
    buffer_deinit(&frame);
}

// The log begins with the initial members, which may all have left since.
static void a_genesis_holds_up_to_the_maximum_number_of_members(void **state)
{
    enum { COUNT_AT = 1 + 16 + 1 + 3 * sizeof(uint16_t), CHECKSUM = sizeof(uint64_t) };
    struct peer_list list = list_of("a,b,c");
    struct identity one = founded(1, &list), new = blank(0);
    struct genesis taken;
    struct buffer frame = {0};
    struct failure failure = {0};

    (void)state;
    for (uint16_t i = 0; i < PAXOS_NODES_MAX; i++)
        one.members[i] = (struct cluster_member){.node = 8 + i};
    one.member_count = PAXOS_NODES_MAX;
    memcpy(one.members[3].incarnation, new.incarnation, sizeof new.incarnation);
    hand_over(&one, &new, &list, &frame, &taken);
    assert_int_equal(taken.count, PAXOS_NODES_MAX);
    frame.data[COUNT_AT]++;
    bytes_put_u64(frame.data + frame.length - CHECKSUM,
                  hash64(frame.data, frame.length - CHECKSUM, 0));
    assert_int_equal(genesis_decode(frame.data, frame.length, &new, &list, &taken, &failure),
                     ERROR_CORRUPT);
    buffer_deinit(&frame);
}

static void damaged_frame_of_any_length_is_refused(void **state)
{
    struct peer_list list = list_of("a,b,c");
    struct genesis genesis = made_by_1(&list), taken;
    struct identity two = blank(2);
    struct buffer frame = {0};
    struct failure failure = {0};

    (void)state;
    genesis_encode(&genesis, &frame);
    for (size_t i = 0; i < frame.length; i++) {
        assert_int_equal(genesis_decode(frame.data, i, &two, &list, &taken, &failure),
                         ERROR_CORRUPT);
        frame.data[i] ^= 0x40;
        assert_int_equal(genesis_decode(frame.data, frame.length, &two, &list, &taken, &failure),
                         ERROR_CORRUPT);
        frame.data[i] ^= 0x40;
    }
    buffer_deinit(&frame);
}

static enum genesis_verdict judge(const struct identity *self, const struct identity *other,
                                  const struct peer_list *list, struct failure *failure)
{
    struct hello hello = genesis_hello(other, list);

    return genesis_judge(self, list, &hello, failure);
}

// A node that has connected as a member is never sent the genesis again. A copy of its directory
// from before the cluster was created looks new, but lacks its votes.
static void verdict_depends_on_cluster_incarnation_and_earlier_starts(void **state)
{
    struct peer_list list = list_of("a,b,c");
    struct identity one = founded(1, &list), two = founded(2, &list);
    struct identity blank_two = blank(2), other_two = blank(2), stranger = founded(2, &list);
    struct failure failure = {0};

    (void)state;
    other_two.incarnation[0] ^= 1;
    stranger.cluster[0] ^= 1;
    assert_int_equal(judge(&one, &two, &list, &failure), GENESIS_ACCEPT);
    assert_int_equal(judge(&one, &blank_two, &list, &failure), GENESIS_GIVE);
    assert_int_equal(judge(&blank_two, &one, &list, &failure), GENESIS_ACCEPT);
    assert_int_equal(judge(&one, &other_two, &list, &failure), GENESIS_REFUSE);
    assert_non_null(strstr(failure.text, "node 2 is empty"));
    one.members[1].boot = 1; // it has connected as a member before
    assert_int_equal(judge(&one, &blank_two, &list, &failure), GENESIS_REFUSE);
    assert_non_null(strstr(failure.text, "node 2 is empty"));
    assert_int_equal(judge(&one, &stranger, &list, &failure), GENESIS_REFUSE);
    assert_non_null(strstr(failure.text, "another cluster"));
}

static void other_list_is_refused_whatever_the_disks_hold(void **state)
{
    struct peer_list list = list_of("a,b,c"), longer = list_of("a,b,c,d");
    struct identity one = blank(1), two = blank(2);
    struct hello hello = genesis_hello(&two, &longer);
    struct failure failure = {0};

    (void)state;
    assert_int_equal(genesis_judge(&one, &list, &hello, &failure), GENESIS_REFUSE);
    assert_non_null(strstr(failure.text, "same --peers"));
}

static void edited_list_does_not_change_the_members(void **state)
{
    struct peer_list list = list_of("a,b,c"), longer = list_of("a,b,c,d,e"), none = list_of("");
    struct identity one = founded(1, &list);
    struct failure failure = {0};

    (void)state;
    assert_int_equal(genesis_check_list(&one, &list, &failure), ERROR_OK);
    assert_int_equal(genesis_check_list(&one, &longer, &failure), ERROR_FOREIGN);
    assert_non_null(strstr(failure.text, "1,2,3,4,5"));
    assert_int_equal(genesis_check_list(&one, &none, &failure), ERROR_FOREIGN);
    assert_non_null(strstr(failure.text, "--peers names no nodes"));
}

static void only_initial_member_may_have_any_list_of_peers(void **state)
{
    struct peer_list list = list_of("a,b,c"), none = list_of("");
    struct identity one = founded(1, &list), blank_two = blank(2);
    struct failure failure = {0};

    (void)state;
    one.founder_count = 1;
    assert_int_equal(genesis_check_list(&one, &none, &failure), ERROR_OK);
    assert_int_equal(genesis_check_list(&one, &list, &failure), ERROR_OK);
    struct hello hello = genesis_hello(&one, &none);
    assert_int_equal(genesis_judge(&blank_two, &list, &hello, &failure), GENESIS_ACCEPT);
    hello = genesis_hello(&blank_two, &list);
    assert_int_equal(genesis_same_list(&one, &none, &hello, &failure), ERROR_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(genesis_lists_all_members_in_order_and_is_accepted),
        cmocka_unit_test(genesis_for_another_list_or_directory_is_refused),
        cmocka_unit_test(genesis_has_the_departures_only_for_a_member_of_format_19),
        cmocka_unit_test(a_spare_gets_its_number_and_the_addresses),
        cmocka_unit_test(a_genesis_holds_up_to_the_maximum_number_of_members),
        cmocka_unit_test(damaged_frame_of_any_length_is_refused),
        cmocka_unit_test(verdict_depends_on_cluster_incarnation_and_earlier_starts),
        cmocka_unit_test(other_list_is_refused_whatever_the_disks_hold),
        cmocka_unit_test(edited_list_does_not_change_the_members),
        cmocka_unit_test(only_initial_member_may_have_any_list_of_peers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
