// SPDX-License-Identifier: Apache-2.0
// Which parts of a state carry over into a cluster that is restored from it.
#include "tests/unit/storage/fixture.h"

#include <string.h>

#include "storage/state/members.h"
#include "storage/state/restart.h"
#include "storage/state/session.h"
#include "storage/view/changes.h"

enum { LATER = 1000000 };

static uint64_t restart(struct fixture *fixture)
{
    const struct paxos_members self = {.epoch = 1, .count = 1, .node = {5}};
    uint64_t ended;

    assert_int_equal(state_restart(fixture->state, LATER, &self, &ended), ERROR_OK);
    return ended;
}

static void sessions_end_with_their_ephemerals(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/members", "kept"));
    for (int i = 0; i < 2; i++) {
        act_as(fixture, open_session(fixture));
        run(fixture,
            op_flagged(op_kind(op_create("/members/m-", "x"), ZNODE_EPHEMERAL), OP_SEQUENTIAL));
    }
    assert_int_equal(stat_of(fixture, "/members").num_children, 2);
    int32_t cversion = stat_of(fixture, "/members").cversion;
    assert_int_equal(restart(fixture), 2);
    struct stat_fields stat = stat_of(fixture, "/members");
    assert_int_equal(stat.num_children, 0);
    assert_int_equal(stat.cversion, cversion + 2); // sequential names are not reused
    assert_int_equal(stat.pzxid, LATER);
    assert_int_equal(position_of(fixture).session_count, 0);
}

static void zxid_moves_forward_and_the_history_is_empty(void **context)
{
    struct fixture *fixture = *context;
    struct view *view;

    run(fixture, op_create("/a", "1"));
    struct stat_fields before = stat_of(fixture, "/a");
    restart(fixture);
    struct stat_fields after = stat_of(fixture, "/a");
    assert_true(same_stat(&before, &after)); // ETags stay valid
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_position(view)->zxid, LATER);
    assert_int_equal(view_position(view)->bootstrapped, LATER);
    assert_int_equal(view_position(view)->members.node[0], 5);
    assert_int_equal(view_history_start(view), LATER);
    assert_int_equal(view_position(view)->history_bytes, 0);
    view_close(view);
}

// Node 1 of the new cluster begins with its first boot. An origin row left over from the old
// cluster would make the state skip its commands.
static void commands_of_the_first_boot_are_executed(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/a", "1"));
    restart(fixture);
    fixture->sequence = 0;
    assert_int_equal(run(fixture, op_set("/a", "2", 0)), ERROR_OK);
    assert_int_equal(fixture->last.result.zxid, LATER + 1);
}

// No member of the old cluster belongs to the new one, and the old numbers are free again.
static void members_are_those_of_the_new_cluster(void **context)
{
    static const uint8_t disk[16] = "first";
    const struct op initial_member = {.type = OP_MEMBER_BOOTSTRAP,
                                      .member = {.node = 1, .incarnation = disk}};
    struct fixture *fixture = *context;
    struct members members;
    struct view *view;

    assert_int_equal(run(fixture, initial_member), ERROR_OK);
    assert_int_equal(run(fixture, initial_member), ERROR_MEMBER_EXISTS);
    restart(fixture);
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_members(view, &members), ERROR_OK);
    view_close(view);
    assert_int_equal(members.count, 0);
    fixture->sequence = 0;
    assert_int_equal(run(fixture, initial_member), ERROR_OK);
}

static void zxids_of_a_restored_cluster_are_above_the_old_ones(void **context)
{
    (void)context;
    uint64_t now_ms = 1800000000000;

    assert_int_equal(restart_zxid(5, now_ms), 1800000000ull << 20);
    assert_int_equal(restart_zxid(1ull << 52, now_ms), (1ull << 52) + (1ull << 32));
}

// A client with a position or fencing token from the first restore must not mistake a change after
// the second restore for an old one.
static void second_restore_of_a_backup_reuses_no_zxid(void **context)
{
    (void)context;
    uint64_t now_ms = 1800000000000;
    uint64_t backup = restart_zxid(5, now_ms) + 100; // from a restored cluster
    uint64_t first = restart_zxid(backup, now_ms + 1500);

    assert_true(first > backup);
    assert_true(restart_zxid(backup, now_ms + 1900) > first + 400 * 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(sessions_end_with_their_ephemerals, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(zxid_moves_forward_and_the_history_is_empty, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(commands_of_the_first_boot_are_executed, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(members_are_those_of_the_new_cluster, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test(zxids_of_a_restored_cluster_are_above_the_old_ones),
        cmocka_unit_test(second_restore_of_a_backup_reuses_no_zxid),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
