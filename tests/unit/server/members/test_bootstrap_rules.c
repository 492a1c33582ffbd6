// SPDX-License-Identifier: Apache-2.0
// Which nodes create a cluster, which are admitted, and with which message the others are refused.
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "server/members/bootstrap_rules.h"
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

static void take(struct identity *identity, const struct bootstrap_record *record)
{
    memcpy(identity->cluster, record->cluster, sizeof identity->cluster);
    identity->initial_member_count = record->initial_member_count;
    memcpy(identity->initial_members, record->initial_members, sizeof record->initial_members);
    identity->member_count = record->count;
    memcpy(identity->members, record->members, sizeof record->members);
}

static struct bootstrap_record made_by_1(const struct peer_list *list)
{
    struct identity one = blank(1);
    struct hello hellos[2];
    struct bootstrap_record record;

    for (uint16_t node = 2; node <= 3; node++) {
        struct identity other = blank(node);
        hellos[3 - node] = bootstrap_hello(&other, list);
    }
    struct hello own = bootstrap_hello(&one, list);
    bootstrap_record_make(&own, hellos, 2, &record);
    return record;
}

static struct identity bootstrapped(uint16_t node, const struct peer_list *list)
{
    struct identity identity = blank(node);
    struct bootstrap_record record = made_by_1(list);

    take(&identity, &record);
    memcpy(identity.cluster, "the same cluster", sizeof identity.cluster);
    return identity;
}

static void bootstrap_lists_all_members_in_order_and_is_accepted(void **state)
{
    struct peer_list list = list_of("a,b,c");
    struct bootstrap_record record = made_by_1(&list), taken;
    struct identity two = blank(2);
    struct buffer frame = {0};
    struct failure failure = {0};

    (void)state;
    bootstrap_record_encode(&record, &frame);
    assert_int_equal(
        bootstrap_record_decode(frame.data, frame.length, &two, &list, &taken, &failure), ERROR_OK);
    assert_memory_equal(taken.cluster, record.cluster, sizeof record.cluster);
    assert_int_equal(taken.count, 3);
    for (uint16_t i = 0; i < 3; i++) {
        assert_int_equal(taken.members[i].node, i + 1);
        assert_int_equal(taken.members[i].incarnation[0], i + 1);
    }
    buffer_deinit(&frame);
}

static void bootstrap_has_the_departures_only_for_a_member_of_format_19(void **state)
{
    struct peer_list list = list_of("a,b,c");
    struct identity one = bootstrapped(1, &list), eight = blank(8);
    struct members rows = {.departures = 5, .row = {{.node = 8}}};
    struct bootstrap_record record, taken;
    struct buffer frame = {0};
    struct failure failure = {0};

    (void)state;
    one.members[one.member_count++].node = 8;
    memcpy(one.members[3].incarnation, eight.incarnation, sizeof eight.incarnation);
    memcpy(rows.row[0].incarnation, eight.incarnation, sizeof eight.incarnation);
    bootstrap_record_of(&one, &record);
    assert_true(
        bootstrap_set_departures(&record, &one, &rows, 2)); // an initial member needs no row
    assert_false(bootstrap_set_departures(&record, &one, &rows, 8));
    rows.count = 1;
    for (uint64_t epoch = 0; epoch < 2; epoch++) {
        rows.row[0].epoch = epoch;
        assert_true(bootstrap_set_departures(&record, &one, &rows, 8));
        bootstrap_record_encode(&record, &frame);
        assert_int_equal(
            bootstrap_record_decode(frame.data, frame.length, &eight, &list, &taken, &failure),
            ERROR_OK);
        assert_int_equal(taken.departures, epoch * 5);
    }
    buffer_deinit(&frame);
}

static void bootstrap_for_another_list_or_directory_is_refused(void **state)
{
    struct peer_list list = list_of("a,b,c"), longer = list_of("a,b,c,d");
    struct bootstrap_record record = made_by_1(&list), taken;
    struct identity two = blank(2);
    struct buffer frame = {0};
    struct failure failure = {0};

    (void)state;
    bootstrap_record_encode(&record, &frame);
    assert_int_equal(
        bootstrap_record_decode(frame.data, frame.length, &two, &longer, &taken, &failure),
        ERROR_FOREIGN);
    two.incarnation[4] ^= 1;
    assert_int_equal(
        bootstrap_record_decode(frame.data, frame.length, &two, &list, &taken, &failure),
        ERROR_FOREIGN);
    assert_non_null(strstr(failure.text, "another data directory"));
    buffer_deinit(&frame);
}

// Encodes the bootstrap record of `one`, and asserts that `other` accepts it.
static void hand_over(const struct identity *one, const struct identity *other,
                      const struct peer_list *list, struct buffer *frame,
                      struct bootstrap_record *taken)
{
    struct failure failure = {0};
    struct bootstrap_record record;

    bootstrap_record_of(one, &record);
    bootstrap_record_encode(&record, frame);
    assert_int_equal(
        bootstrap_record_decode(frame->data, frame->length, other, list, taken, &failure),
        ERROR_OK);
}

static void a_spare_gets_its_number_and_the_addresses(void **state)
{
    struct peer_list list = list_of("a,b,c");
    struct identity one = bootstrapped(1, &list), new = blank(0);
    struct bootstrap_record taken;
    struct buffer frame = {0};

    (void)state;
    new.incarnation[0] = 88;
    one.members[one.member_count++] =
        (struct cluster_member){.node = 8, .address = {.host = "d.example", .port = 99}};
    memcpy(one.members[3].incarnation, new.incarnation, sizeof new.incarnation);
    hand_over(&one, &new, &list, &frame, &taken);
    const struct cluster_member *self = bootstrap_record_self(&taken, &new);
    assert_int_equal(self->node, 8);
    assert_string_equal(self->address.host, "d.example");
    assert_int_equal(self->address.port, 99);
    assert_int_equal(taken.initial_member_count, 3);
    assert_int_equal(taken.initial_members[2], 3);
    buffer_deinit(&frame);
}

// The log begins with the initial members, which may all have left since.
static void a_record_holds_up_to_the_maximum_number_of_members(void **state)
{
    enum { COUNT_AT = 1 + 16 + 1 + 3 * sizeof(uint16_t), CHECKSUM = sizeof(uint64_t) };
    struct peer_list list = list_of("a,b,c");
    struct identity one = bootstrapped(1, &list), new = blank(0);
    struct bootstrap_record taken;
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
    assert_int_equal(
        bootstrap_record_decode(frame.data, frame.length, &new, &list, &taken, &failure),
        ERROR_CORRUPT);
    buffer_deinit(&frame);
}

static void damaged_frame_of_any_length_is_refused(void **state)
{
    struct peer_list list = list_of("a,b,c");
    struct bootstrap_record record = made_by_1(&list), taken;
    struct identity two = blank(2);
    struct buffer frame = {0};
    struct failure failure = {0};

    (void)state;
    bootstrap_record_encode(&record, &frame);
    for (size_t i = 0; i < frame.length; i++) {
        assert_int_equal(bootstrap_record_decode(frame.data, i, &two, &list, &taken, &failure),
                         ERROR_CORRUPT);
        frame.data[i] ^= 0x40;
        assert_int_equal(
            bootstrap_record_decode(frame.data, frame.length, &two, &list, &taken, &failure),
            ERROR_CORRUPT);
        frame.data[i] ^= 0x40;
    }
    buffer_deinit(&frame);
}

static enum bootstrap_verdict judge(const struct identity *self, const struct identity *other,
                                    const struct peer_list *list, struct failure *failure)
{
    struct hello hello = bootstrap_hello(other, list);

    return bootstrap_judge(self, list, &hello, failure);
}

// A node that has connected as a member is never sent the bootstrap record again. A copy of its
// directory from before the cluster was created looks new, but lacks its votes.
static void verdict_depends_on_cluster_incarnation_and_earlier_starts(void **state)
{
    struct peer_list list = list_of("a,b,c");
    struct identity one = bootstrapped(1, &list), two = bootstrapped(2, &list);
    struct identity blank_two = blank(2), other_two = blank(2), stranger = bootstrapped(2, &list);
    struct failure failure = {0};

    (void)state;
    other_two.incarnation[0] ^= 1;
    stranger.cluster[0] ^= 1;
    assert_int_equal(judge(&one, &two, &list, &failure), BOOTSTRAP_ACCEPT);
    assert_int_equal(judge(&one, &blank_two, &list, &failure), BOOTSTRAP_GIVE);
    assert_int_equal(judge(&blank_two, &one, &list, &failure), BOOTSTRAP_ACCEPT);
    assert_int_equal(judge(&one, &other_two, &list, &failure), BOOTSTRAP_REFUSE);
    assert_non_null(strstr(failure.text, "node 2 is empty"));
    one.members[1].boot = 1; // it has connected as a member before
    assert_int_equal(judge(&one, &blank_two, &list, &failure), BOOTSTRAP_REFUSE);
    assert_non_null(strstr(failure.text, "node 2 is empty"));
    assert_int_equal(judge(&one, &stranger, &list, &failure), BOOTSTRAP_REFUSE);
    assert_non_null(strstr(failure.text, "another cluster"));
}

static void other_list_is_refused_whatever_the_disks_hold(void **state)
{
    struct peer_list list = list_of("a,b,c"), longer = list_of("a,b,c,d");
    struct identity one = blank(1), two = blank(2);
    struct hello hello = bootstrap_hello(&two, &longer);
    struct failure failure = {0};

    (void)state;
    assert_int_equal(bootstrap_judge(&one, &list, &hello, &failure), BOOTSTRAP_REFUSE);
    assert_non_null(strstr(failure.text, "same --peers"));
}

static void edited_list_does_not_change_the_members(void **state)
{
    struct peer_list list = list_of("a,b,c"), longer = list_of("a,b,c,d,e"), none = list_of("");
    struct identity one = bootstrapped(1, &list);
    struct failure failure = {0};

    (void)state;
    assert_int_equal(bootstrap_check_list(&one, &list, &failure), ERROR_OK);
    assert_int_equal(bootstrap_check_list(&one, &longer, &failure), ERROR_FOREIGN);
    assert_non_null(strstr(failure.text, "1,2,3,4,5"));
    assert_int_equal(bootstrap_check_list(&one, &none, &failure), ERROR_FOREIGN);
    assert_non_null(strstr(failure.text, "--peers names no nodes"));
}

static void only_initial_member_may_have_any_list_of_peers(void **state)
{
    struct peer_list list = list_of("a,b,c"), none = list_of("");
    struct identity one = bootstrapped(1, &list), blank_two = blank(2);
    struct failure failure = {0};

    (void)state;
    one.initial_member_count = 1;
    assert_int_equal(bootstrap_check_list(&one, &none, &failure), ERROR_OK);
    assert_int_equal(bootstrap_check_list(&one, &list, &failure), ERROR_OK);
    struct hello hello = bootstrap_hello(&one, &none);
    assert_int_equal(bootstrap_judge(&blank_two, &list, &hello, &failure), BOOTSTRAP_ACCEPT);
    hello = bootstrap_hello(&blank_two, &list);
    assert_int_equal(bootstrap_same_list(&one, &none, &hello, &failure), ERROR_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bootstrap_lists_all_members_in_order_and_is_accepted),
        cmocka_unit_test(bootstrap_for_another_list_or_directory_is_refused),
        cmocka_unit_test(bootstrap_has_the_departures_only_for_a_member_of_format_19),
        cmocka_unit_test(a_spare_gets_its_number_and_the_addresses),
        cmocka_unit_test(a_record_holds_up_to_the_maximum_number_of_members),
        cmocka_unit_test(damaged_frame_of_any_length_is_refused),
        cmocka_unit_test(verdict_depends_on_cluster_incarnation_and_earlier_starts),
        cmocka_unit_test(other_list_is_refused_whatever_the_disks_hold),
        cmocka_unit_test(edited_list_does_not_change_the_members),
        cmocka_unit_test(only_initial_member_may_have_any_list_of_peers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
