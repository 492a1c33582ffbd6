// SPDX-License-Identifier: Apache-2.0
// Voter changes: the leader's steps follow from the newest state, and from what it has observed
// during its own ballot.
#include "server/members/voter_change.h"

#include <string.h>

#include "base/clock.h"
#include "tests/unit/storage/fixture.h"

static const uint64_t LOOK_NS = 200000000, S = 1000000000;

// Three initial members that vote, 1 to 3, and two spares, 4 and 5.
struct stage {
    struct fixture *fixture;
    struct live *live;
    struct voter_change *voter_change;
    uint64_t now_ns;
    bool leads;
    struct node_status status;
    uint16_t dead;      // a node whose death is not noticed yet; 0: none
    size_t refusals;    // changes to refuse because another write came first
    uint64_t drains_ns; // time until earlier proposals are executed
    uint64_t asked_ns;  // `now_ns` of the last check that asked for a change
    uint64_t held_ns;   // real time at which that check first asked
    size_t asked;
    struct paxos_change taken; // the last accepted change; slot 0: none
    uint16_t dismissed;
};

// The linker redirects calls of clock_monotonic_ns to the wrapper.
uint64_t __real_clock_monotonic_ns(void);
uint64_t __wrap_clock_monotonic_ns(void);

// Leaves out stalls of the machine, because the first attempt at a change has only 50 ms.
uint64_t __wrap_clock_monotonic_ns(void)
{
    enum { STEP_MAX_NS = 5000000 };
    static uint64_t real_ns, shown_ns;
    uint64_t step_ns = __real_clock_monotonic_ns() - real_ns;

    real_ns += step_ns;
    shown_ns += step_ns < STEP_MAX_NS ? step_ns : STEP_MAX_NS;
    return shown_ns;
}

static bool leads(void *context)
{
    return ((struct stage *)context)->leads;
}

static void tell_status(void *context, struct node_status *status)
{
    const struct stage *stage = context;

    *status = stage->status;
    for (size_t i = 0; i < status->member_count; i++)
        status->members[i].heard_ns = status->members[i].id == stage->dead ? S : stage->now_ns;
}

// Returns whether all proposals are executed that were in flight when this check first asked for a
// change. No others are proposed in the meantime.
static bool is_drained(struct stage *stage)
{
    uint64_t now_ns = clock_monotonic_ns();

    if (stage->asked_ns != stage->now_ns)
        stage->held_ns = now_ns;
    stage->asked_ns = stage->now_ns;
    return now_ns >= stage->held_ns + stage->drains_ns;
}

static bool change(void *context, const struct paxos_change *wanted)
{
    struct stage *stage = context;

    stage->asked++;
    if (!is_drained(stage))
        return false;
    if (stage->refusals > 0) {
        stage->refusals--;
        assert_int_equal(run(stage->fixture, op_put("/other", "")), ERROR_OK);
        return false;
    }
    stage->taken = *wanted;
    return true;
}

static void dismiss(void *context, uint16_t node)
{
    ((struct stage *)context)->dismissed = node;
}

static struct op op_on_member(enum op_type type, uint16_t node, const char *address)
{
    static const uint8_t incarnations[6][16] = {"", "1", "2", "3", "4", "5"};

    return (struct op){.type = (uint8_t)type,
                       .member = {.node = node,
                                  .incarnation = incarnations[node],
                                  .address = address,
                                  .address_length = strlen(address)}};
}

static void make_members(struct stage *stage)
{
    const struct paxos_members initial_members = {.epoch = 1, .count = 3, .node = {1, 2, 3}};
    struct fixture *fixture = stage->fixture;

    state_bootstrap(fixture->state, &initial_members);
    assert_int_equal(RUN_MULTI(fixture, op_on_member(OP_MEMBER_BOOTSTRAP, 1, "a:1"),
                               op_on_member(OP_MEMBER_BOOTSTRAP, 2, "b:1"),
                               op_on_member(OP_MEMBER_BOOTSTRAP, 3, "c:1")),
                     ERROR_OK);
    assert_int_equal(run(fixture, op_on_member(OP_MEMBER_JOIN, 4, "d:1")), ERROR_OK);
    assert_int_equal(run(fixture, op_on_member(OP_MEMBER_JOIN, 5, "e:1")), ERROR_OK);
    stage->status = (struct node_status){.ballot = {.round = 1, .node = 1}, .member_count = 5};
    for (uint16_t i = 0; i < 5; i++)
        stage->status.members[i].id = (uint16_t)(i + 1);
}

static int set_up(void **state)
{
    static struct stage stage;

    stage = (struct stage){.now_ns = 100 * S, .leads = true};
    fixture_setup((void **)&stage.fixture);
    make_members(&stage);
    stage.live = live_new(stage.fixture->state);
    const struct voter_change_ports ports = {.context = &stage,
                                             .live = stage.live,
                                             .leads = leads,
                                             .status = tell_status,
                                             .change = change,
                                             .dismiss = dismiss};
    stage.voter_change = voter_change_new(&ports, 10000);
    *state = &stage;
    return 0;
}

static int tear_down(void **state)
{
    struct stage *stage = *state;

    voter_change_free(stage->voter_change);
    live_free(stage->live);
    stage->fixture->state = NULL;
    return fixture_teardown((void **)&stage->fixture);
}

static void look(struct stage *stage, uint64_t seconds)
{
    for (uint64_t ns = 0; ns < seconds * S; ns += LOOK_NS)
        voter_change_tick(stage->voter_change, stage->now_ns += LOOK_NS);
}

static void next_voters_follow_from_the_newest_state(void **state)
{
    struct stage *stage = *state;

    stage->refusals = 2;
    look(stage, 5);
    assert_int_equal(stage->asked, 0); // no node has been caught up for long enough
    look(stage, 1);
    assert_int_equal(stage->asked, 3);
    assert_int_equal(stage->taken.slot, position_of(stage->fixture).applied);
    assert_int_equal(stage->taken.members.count, 5);
    look(stage, 4); // observation starts again after a change
    assert_int_equal(stage->asked, 3);
}

static void writes_resume_if_a_voter_change_takes_too_long(void **state)
{
    struct stage *stage = *state;

    stage->refusals = 1000;
    look(stage, 5);
    for (int i = 0; i < 2; i++)
        voter_change_tick(stage->voter_change, stage->now_ns += LOOK_NS);
    size_t asked = stage->asked;
    assert_in_range(asked, 1, 100);
    voter_change_tick(stage->voter_change, stage->now_ns += LOOK_NS);
    assert_int_equal(stage->asked, asked);
    stage->refusals = 0;
    look(stage, 1);
    assert_int_equal(stage->asked, asked + 1);
}

// The proposals in flight need two flushes of nearly a second each.
static void voters_change_although_disks_are_slow(void **state)
{
    struct stage *stage = *state;

    stage->drains_ns = 17 * S / 10;
    look(stage, 90);
    assert_int_equal(stage->taken.members.count, 5);
}

static void observation_starts_again_with_each_leadership_and_ballot(void **state)
{
    struct stage *stage = *state;

    look(stage, 4);
    stage->leads = false;
    look(stage, 10);
    stage->leads = true;
    look(stage, 4);
    stage->status.ballot.round++;
    look(stage, 4);
    assert_int_equal(stage->asked, 0);
    look(stage, 2);
    assert_int_equal(stage->asked, 1);
}

// Each of these conditions keeps spare 5 from voting, and spare 4 alone would make the number of
// voters even.
static void an_unfit_spare_does_not_become_a_voter(void **state)
{
    struct stage *stage = *state;
    struct member_status *last = &stage->status.members[4];

    last->lag_slots = 1000;
    look(stage, 6);
    last->lag_slots = 0;
    last->disk_full = true;
    look(stage, 6);
    last->disk_full = false;
    last->reason[0] = '?';
    look(stage, 6);
    assert_int_equal(stage->asked, 0);
    last->reason[0] = '\0';
    look(stage, 6);
    assert_int_equal(stage->asked, 1);
}

static void a_voter_that_is_lost_is_replaced(void **state)
{
    struct stage *stage = *state;

    stage->status.members[1].reason[0] = '?';
    stage->status.members[4].reason[0] = '?';
    look(stage, 9);
    assert_int_equal(stage->asked, 0);
    look(stage, 2);
    assert_int_equal(stage->asked, 1);
    assert_int_equal(stage->taken.members.count, 3);
    assert_true(paxos_members_contain(&stage->taken.members, 4));
    assert_false(paxos_members_contain(&stage->taken.members, 2));
}

static void a_leaving_member_is_removed_once_it_does_not_vote(void **state)
{
    struct stage *stage = *state;
    struct op op = op_on_member(OP_MEMBER_WISH, 3, "");

    op.member.wish = MEMBER_LEAVES;
    assert_int_equal(run(stage->fixture, op), ERROR_OK);
    look(stage, 6);
    assert_int_equal(stage->asked, 1);
    assert_int_equal(stage->taken.members.count, 3);
    assert_false(paxos_members_contain(&stage->taken.members, 3));
    assert_int_equal(stage->dismissed, 0);
    op.member.node = 5;
    assert_int_equal(run(stage->fixture, op), ERROR_OK);
    look(stage, 1);
    assert_int_equal(stage->dismissed, 5);
}

static void no_voter_leaves_while_another_may_have_died(void **state)
{
    struct stage *stage = *state;
    struct op op = op_on_member(OP_MEMBER_WISH, 3, "");

    stage->status.members[3].reason[0] = stage->status.members[4].reason[0] = '?';
    look(stage, 6);
    stage->dead = 2;
    op.member.wish = MEMBER_LEAVES;
    assert_int_equal(run(stage->fixture, op), ERROR_OK);
    look(stage, 1);
    assert_int_equal(stage->asked, 0);
    stage->dead = 0;
    look(stage, 1);
    assert_int_equal(stage->asked, 1);
    assert_int_equal(stage->taken.members.count, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(next_voters_follow_from_the_newest_state, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(writes_resume_if_a_voter_change_takes_too_long, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(voters_change_although_disks_are_slow, set_up, tear_down),
        cmocka_unit_test_setup_teardown(observation_starts_again_with_each_leadership_and_ballot,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_unfit_spare_does_not_become_a_voter, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_voter_that_is_lost_is_replaced, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_leaving_member_is_removed_once_it_does_not_vote, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(no_voter_leaves_while_another_may_have_died, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
