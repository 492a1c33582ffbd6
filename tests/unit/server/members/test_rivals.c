// SPDX-License-Identifier: Apache-2.0
// The rules that decide which of several clusters with one list serves.
#include "server/members/rivals.h"

#include "tests/unit/cmocka_test.h"

enum { LIST = 77 };

static const struct peer_list list = {.count = 3,
                                      .entries = {{1, "a", 2190}, {2, "b", 2190}, {3, "c", 2190}}};
static const struct standing silent = {.kind = STANDING_SILENT}, new_node = {.kind = STANDING_NEW};

// Returns a restored node, whose cluster id and start follow from its number.
static struct standing restored(uint16_t node, enum standing_kind kind)
{
    return (struct standing){.kind = kind,
                             .node = node,
                             .cluster = {(uint8_t)(9 - node)},
                             .members = 1,
                             .since_ms = kind == STANDING_SERVING ? node : 0,
                             .list = LIST,
                             .asks = true,
                             .has_data = true};
}

static struct rivals begin(const struct standing *own)
{
    return (struct rivals){.list = &list, .own_entries = 1, .phase = own->kind};
}

static enum standing_kind hear(struct rivals *rivals, struct standing own, size_t entry,
                               struct standing answer)
{
    rivals_note(rivals, &own, entry, &answer);
    rivals_decide(rivals, &(struct rivals_moment){.own = own});
    return rivals->phase;
}

// Returns the phase of a node at a, after it has heard itself, silence from c, and `other` from b.
static enum standing_kind meet(struct standing own, struct standing other)
{
    struct rivals rivals = begin(&own);

    hear(&rivals, own, 0, own);
    hear(&rivals, own, 2, silent);
    return hear(&rivals, own, 1, other);
}

static void assert_beats(struct standing winner, struct standing loser)
{
    assert_int_equal(meet(winner, loser), winner.kind);
    assert_int_equal(meet(loser, winner), STANDING_HELD);
}

static void of_starting_rivals_data_wins_and_then_the_number(void **state)
{
    struct standing one = restored(1, STANDING_STARTING), two = restored(2, STANDING_STARTING);

    (void)state;
    assert_beats(one, two);
    assert_int_equal(meet(one, restored(2, STANDING_HELD)), STANDING_SERVING);
    two.node = 1;
    assert_beats(two, one);
    two.has_data = false;
    assert_beats(one, two);
}

static void of_serving_rivals_the_larger_wins_and_then_the_older(void **state)
{
    struct standing one = restored(1, STANDING_SERVING), two = restored(2, STANDING_SERVING);

    (void)state;
    assert_beats(one, two);
    two.since_ms = one.since_ms;
    assert_beats(two, one);
    one.members = 2;
    assert_beats(one, two);
    two.asks = false;
    assert_int_equal(meet(one, two), STANDING_HELD);
}

static void a_serving_node_yields_to_a_starting_one_only_if_it_is_unused(void **state)
{
    struct standing one = restored(1, STANDING_STARTING), two = restored(2, STANDING_SERVING);

    (void)state;
    assert_beats(two, one);
    two.has_data = false;
    assert_beats(one, two);
    one.has_data = false;
    assert_beats(two, one);
}

static void other_lists_old_releases_and_clusters_without_a_leader_stop_no_node(void **state)
{
    struct standing others[] = {
        restored(1, STANDING_SERVING), restored(1, STANDING_STARTING), {.kind = STANDING_UNKNOWN}};

    (void)state;
    others[0].list = LIST + 1;
    others[1].asks = false;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_int_equal(meet(restored(2, STANDING_STARTING), others[i]), STANDING_SERVING);
        assert_int_equal(meet(restored(2, STANDING_SERVING), others[i]), STANDING_SERVING);
    }
}

static void a_node_without_the_secret_does_not_begin_to_serve_but_goes_on(void **state)
{
    const struct standing guarded = {.kind = STANDING_GUARDED};

    (void)state;
    assert_int_equal(meet(restored(1, STANDING_STARTING), guarded), STANDING_STARTING);
    assert_int_equal(meet(restored(1, STANDING_SERVING), guarded), STANDING_SERVING);
}

static void a_node_waits_for_all_answers_until_they_are_overdue(void **state)
{
    struct standing own = restored(1, STANDING_STARTING);
    struct rivals rivals = begin(&own);

    (void)state;
    assert_int_equal(hear(&rivals, own, 1, silent), STANDING_STARTING);
    rivals_decide(&rivals, &(struct rivals_moment){.own = own, .is_overdue = true});
    assert_int_equal(rivals.phase, STANDING_SERVING);
}

static void a_node_does_not_yield_before_it_knows_its_data(void **state)
{
    struct standing own = restored(1, STANDING_STARTING), other = restored(2, STANDING_STARTING);
    struct rivals rivals = begin(&own);

    (void)state;
    own.has_data = false;
    rivals_note(&rivals, &own, 1, &other);
    rivals_decide(&rivals, &(struct rivals_moment){own, .is_overdue = true, .is_replaying = true});
    assert_int_equal(rivals.phase, STANDING_STARTING);
}

static void a_member_of_a_serving_cluster_does_not_yield_at_its_start(void **state)
{
    struct standing own = restored(1, STANDING_STARTING);
    struct rivals rivals = begin(&own);

    (void)state;
    own.members = 2;
    assert_int_equal(hear(&rivals, own, 1, restored(2, STANDING_SERVING)), STANDING_STARTING);
    assert_int_equal(hear(&rivals, own, 2, restored(1, STANDING_SERVING)), STANDING_SERVING);
}

static void a_node_that_its_rival_cannot_find_always_yields(void **state)
{
    struct standing own = restored(1, STANDING_SERVING);
    struct rivals rivals = begin(&own);

    (void)state;
    hear(&rivals, own, 1, silent);
    hear(&rivals, own, 2, silent);
    assert_int_equal(hear(&rivals, own, 0, restored(2, STANDING_SERVING)), STANDING_HELD);
}

static void only_new_nodes_and_members_release_a_node(void **state)
{
    struct standing own = restored(1, STANDING_STARTING);
    struct rivals rivals = begin(&own);

    (void)state;
    assert_int_equal(hear(&rivals, own, 1, restored(2, STANDING_SERVING)), STANDING_HELD);
    assert_int_equal(hear(&rivals, own, 1, silent), STANDING_HELD);
    assert_int_equal(hear(&rivals, own, 1, restored(2, STANDING_HELD)), STANDING_HELD);
    hear(&rivals, own, 2, restored(2, STANDING_SERVING));
    assert_int_equal(hear(&rivals, own, 1, new_node), STANDING_HELD);
    assert_int_equal(hear(&rivals, own, 2, own), STANDING_STARTING);
    assert_int_equal(rivals.answered, 0);
}

static void the_file_holds_for_its_cluster_and_its_addresses(void **state)
{
    const struct peer_list other = {.count = 2, .entries = {{1, "c", 2190}, {2, "b", 219}}};
    const uint8_t cluster[16] = {1}, restored_later[16] = {2};
    struct buffer file = {0};

    (void)state;
    rivals_encode(&list, cluster, 6, &file);
    buffer_u8(&file, 0);
    const char *text = (const char *)file.data;
    assert_int_equal(rivals_decode(&list, cluster, text), 6);
    assert_int_equal(rivals_decode(&other, cluster, text), 1);
    assert_int_equal(rivals_decode(&list, restored_later, text), 0);
    assert_int_equal(rivals_decode(&list, cluster, ""), 0);
    buffer_deinit(&file);
}

static void the_hash_of_a_list_depends_only_on_its_addresses(void **state)
{
    struct peer_list other = {.count = 3,
                              .entries = {{4, "C", 2190}, {5, "a", 2190}, {6, "b", 2190}}};

    (void)state;
    assert_true(rivals_list_hash(&list) == rivals_list_hash(&other));
    other.entries[0].port++;
    assert_true(rivals_list_hash(&list) != rivals_list_hash(&other));
}

static void a_cluster_of_one_is_doubtful_until_most_of_its_list_has_joined(void **state)
{
    struct identity identity = {.node = 1,
                                .initial_member_count = 1,
                                .initial_members = {1},
                                .member_count = 2,
                                .members = {{.node = 1}, {.node = 8}}};

    (void)state;
    assert_true(rivals_is_doubtful(&identity, &list));
    assert_false(rivals_is_doubtful(&identity, &(struct peer_list){0}));
    identity.members[1].boot = 1;
    assert_false(rivals_is_doubtful(&identity, &list));
    assert_true(rivals_is_doubtful(&identity, &(struct peer_list){.count = 4}));
    identity.initial_member_count = 3;
    assert_false(rivals_is_doubtful(&identity, &(struct peer_list){.count = 4}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(of_starting_rivals_data_wins_and_then_the_number),
        cmocka_unit_test(of_serving_rivals_the_larger_wins_and_then_the_older),
        cmocka_unit_test(a_serving_node_yields_to_a_starting_one_only_if_it_is_unused),
        cmocka_unit_test(other_lists_old_releases_and_clusters_without_a_leader_stop_no_node),
        cmocka_unit_test(a_node_without_the_secret_does_not_begin_to_serve_but_goes_on),
        cmocka_unit_test(a_node_waits_for_all_answers_until_they_are_overdue),
        cmocka_unit_test(a_node_does_not_yield_before_it_knows_its_data),
        cmocka_unit_test(a_member_of_a_serving_cluster_does_not_yield_at_its_start),
        cmocka_unit_test(a_node_that_its_rival_cannot_find_always_yields),
        cmocka_unit_test(only_new_nodes_and_members_release_a_node),
        cmocka_unit_test(the_file_holds_for_its_cluster_and_its_addresses),
        cmocka_unit_test(the_hash_of_a_list_depends_only_on_its_addresses),
        cmocka_unit_test(a_cluster_of_one_is_doubtful_until_most_of_its_list_has_joined),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
