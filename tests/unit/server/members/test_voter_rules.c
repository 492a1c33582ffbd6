// SPDX-License-Identifier: Apache-2.0
// The voter rules: a table of the next step in each situation, and a check that no step leaves too
// few voters that are caught up.
#include "server/members/voter_rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/cmocka_test.h"

static const uint64_t S = 1000000000, LONG_S = 600;

// Parses the description of a member, such as "8s+o=3". Its parts, in order:
//   number   the node
//   role     `v` voter, `s` spare
//   state    `+` caught up, `~` about to be, `-` not caught up, `x` not for a long time
//   request  `!` always vote, `o` never vote, `g` leave; none: vote as needed
//   `=3`     optional: the node has come to replace node 3
static struct voter_rules_member read_member(const char *word)
{
    static const char wishes[] = "!og";
    struct voter_rules_member member = {0};
    char *flags;

    member.node = (uint16_t)strtoul(word, &flags, 10);
    member.votes = flags[0] == 'v';
    member.caught_up = flags[1] == '+';
    member.coming = flags[1] == '~';
    member.lost_ns = flags[1] == 'x' ? LONG_S * S : 0;
    if (strchr(flags, '=') != NULL)
        member.replaces = (uint16_t)strtoul(strchr(flags, '=') + 1, NULL, 10);
    if (flags[2] != '\0' && flags[2] != '=')
        member.wish = (uint8_t)(strchr(wishes, flags[2]) - wishes + 1);
    return member;
}

static struct voter_rules_view read_view(const char *text)
{
    struct voter_rules_view view = {.replace_after_ns = LONG_S * S};
    char words[200], *rest;

    snprintf(words, sizeof words, "%s", text);
    for (char *word = strtok_r(words, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest))
        view.member[view.count++] = read_member(word);
    return view;
}

static void write_step(const struct voter_rules_step *step, char *text, size_t size)
{
    static const char *const verdicts[] = {"rests", "waits for", "votes", "dismisses"};
    int length = snprintf(text, size, "%s", verdicts[step->verdict]);

    if (step->node != 0)
        length += snprintf(text + length, size - (size_t)length, " %u", (unsigned)step->node);
    for (size_t i = 0; i < step->next.count; i++)
        length +=
            snprintf(text + length, size - (size_t)length, " %u", (unsigned)step->next.node[i]);
}

static const struct {
    const char *members, *step, *reason;
} table[] = {
    // The initial members are not in the state yet, or there is nothing to do.
    {"", "rests", ""},
    {"1s+ 2s+", "rests", ""},
    {"1v+", "rests", ""},
    {"1v+ 2v+ 3v+", "rests", ""},
    // Spares are promoted only to make the number of voters odd, two in one step if necessary, and
    // only if they are caught up.
    {"1v+ 2v+ 3v+ 4s+", "rests", ""},
    {"1v+ 2v+ 3v+ 4s+ 8s+", "votes 1 2 3 4 8", ""},
    {"1v+ 2v+ 3v+ 4s+ 8s-", "waits for 8", "will vote as soon as it is caught up"},
    {"1v+ 2v+ 3v+ 4s- 8s+ 9s+", "votes 1 2 3 8 9", ""},
    {"1v+ 2s+", "rests", ""},
    {"1v+ 2s+ 3s+", "votes 1 2 3", ""},
    {"1v+ 2v+ 3s+", "votes 1 2 3", ""},
    {"1v+ 2v+ 3s-", "waits for 3", ""},
    {"1v+ 2v+ 3v+ 4v+ 5v+ 8s+ 9s+", "votes 1 2 3 4 5 8 9", ""},
    {"1v+ 2v+ 3v+ 4v+ 5v+ 6v+ 7v+ 8s+ 9s+", "rests", ""},
    // A member that should always vote is promoted even if the number becomes even. One that should
    // never vote is not promoted.
    {"1v+ 2v+ 3v+ 4s+!", "votes 1 2 3 4", ""},
    {"1v+ 2v+ 3v+ 4s+ 8s+ 9s+!", "votes 1 2 3 4 9", ""},
    {"1v+ 2v+ 3v+ 4s+o 8s+", "rests", ""},
    {"1v+ 2v+ 3v+ 4v+ 5v+ 6v+ 7v+ 8s+!", "votes 2 3 4 5 6 7 8", ""},
    {"1v+! 2v+ 3v+! 4v+! 5v+! 6v+! 7v+! 8s+!", "votes 1 3 4 5 6 7 8", ""},
    {"1v+! 2v+! 3v+! 4v+! 5v+! 6v+! 7v+! 8s+!", "rests", ""},
    // A spare that is caught up replaces a leaving voter in the same step, unless one voter fewer
    // is just as good. The step waits for a spare that is about to be caught up.
    {"1v+ 2v+ 3v+g", "votes 1 2", ""},
    {"1v+ 2v+ 3v+g 4s+", "votes 1 2 4", ""},
    {"1v+ 2v+ 3v+g 4s-", "votes 1 2", ""},
    {"1v+ 2v+ 3v+g 4s- 5s~", "waits for 5", "node 5 replaces node 3 as soon as it is caught up"},
    {"1v+ 2v+ 3v+g 4s+ 5s~", "votes 1 2 4", ""},
    {"1v+ 2v+ 3v+g 4s~o", "votes 1 2", ""},
    {"1v+ 2v+ 3v+g 4v+ 5s~", "votes 1 2 4", ""},
    {"1v+ 2v+ 3v+ 4v+o 5s+", "votes 1 2 3", ""},
    {"1v+g 2s+", "votes 2", ""},
    {"1v+ 2vxg", "votes 1", ""},
    // A voter does not leave if too few of the others are caught up. A voter that is not caught up
    // itself may leave.
    {"1v+g", "waits for 1", "only voter"},
    {"1v+ 2v- 3v+g", "waits for 2",
     "of the 2 voters after the change only 1 would be caught up, and 2 are needed"},
    {"1v+ 2v-g 3v+g", "votes 1 3", ""},
    {"1v+ 2v- 3v+g 4s+", "votes 1 2 4", ""},
    {"1v+ 2v- 3v+g 4s+o 5s+!", "votes 1 2 5", ""},
    // A leaving member that does not vote is removed from the cluster before any other step.
    {"1v+ 2v+ 3v+ 4s+g 8s+ 9s+", "dismisses 4", ""},
    {"1v+ 2v+ 3v+g 4s-g", "dismisses 4", ""},
    // Voters that have been lost for a long time swap roles with spares, one at a time.
    {"1v+ 2v+ 3v- 4s+", "rests", ""},
    {"1v+ 2v+ 3vx 4s+", "votes 1 2 4", ""},
    {"1v+ 2v+ 3vx 4s+ 8s+", "votes 1 2 4", ""},
    {"1v+ 2v+ 3vx 4s+o", "waits for 3", "has not been caught up for 600 s"},
    {"1v+ 2v+ 3vx 4s-", "waits for 3", ""},
    {"1v+ 2v+ 3v+ 4vx 5vx 8s+ 9s+", "votes 1 2 3 5 8", ""},
    // A new node at the address of a lost member replaces it without that delay. The lost member is
    // then removed.
    {"1v+ 2v+ 3v- 8s+=3", "votes 1 2 8", ""},
    {"1v+ 2v+ 3v- 8s+=3 9s+", "votes 1 2 8", ""},
    {"1v+ 2v+ 3v- 8s-=3", "waits for 8", "node 8 replaces node 3 as soon as it is caught up"},
    {"1v+ 2v+ 3s- 8v+=3", "dismisses 3", ""},
    {"1v+ 2v+ 3v+ 4s- 8s+=4", "dismisses 4", ""},
    {"1v+ 2v+ 3v+ 4s- 8s-=4", "waits for 4", ""},
    {"1v+ 2v+ 3v- 8s+o=3", "rests", ""},
    {"1v+ 2v- 3v- 8s-=3", "waits for 8", ""},
    {"1v+ 2v- 3v- 4v- 5v- 8s+=3", "waits for 2", "only 2 would be caught up, and 3 are needed"},
    // The member that was to be replaced is back, or has not been observed for long enough.
    {"1v+ 2v+ 3v+ 8s-=3", "rests", ""},
    {"1v+ 2v+ 3v+ 8s+=3", "rests", ""},
    {"1v+ 2v+ 3v+ 8sx=3", "dismisses 8", ""},
    {"1v+ 2v+ 3v~ 8sx=3", "rests", ""},
    {"1v+ 2v+ 3s+ 8vx=3", "votes 1 2 3", ""}, // node 8 is removed in the next step
    {"1v+ 2v+ 3v~ 8s+=3", "rests", ""},
    {"1v+ 2v+ 3s~ 8v+=3", "rests", ""},
    // Too many voters are not caught up, so no step is safe.
    {"1v+ 2v- 3v- 4v- 5vx 8s+", "waits for 2", "node 2 is not caught up"},
    {"1v- 2v- 3v- 4s+ 5s+", "waits for 1", ""},
};

static void first_step_that_applies_is_taken(void **state)
{
    char text[200];

    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        struct voter_rules_view view = read_view(table[i].members);
        struct voter_rules_step step;
        voter_rules_decide(&view, &step);
        write_step(&step, text, sizeof text);
        if (strcmp(text, table[i].step) != 0 || strstr(step.reason, table[i].reason) == NULL)
            fail_msg("%s: %s (%s), not %s", table[i].members, text, step.reason, table[i].step);
        assert_int_equal(step.verdict == VOTER_RULES_WAITS, step.reason[0] != '\0');
    }
}

static void no_voter_is_replaced_if_replace_after_is_zero(void **state)
{
    struct voter_rules_view view = read_view("1v+ 2v+ 3vx 4s+");
    struct voter_rules_step step;

    (void)state;
    view.replace_after_ns = 0;
    voter_rules_decide(&view, &step);
    assert_int_equal(step.verdict, VOTER_RULES_IDLE);
}

static struct voter_rules_view make_view(uint32_t random)
{
    struct voter_rules_view view = {.replace_after_ns = S, .count = 1 + random % PAXOS_NODES_MAX};
    size_t voters = 0;

    for (size_t i = 0; i < view.count; i++) {
        random = random * 1664525 + 1013904223;
        struct voter_rules_member *member = &view.member[i];
        member->node = (uint16_t)(i + 1);
        member->votes = (random >> 28 & 1) != 0 && voters < PAXOS_VOTERS_MAX;
        member->caught_up = (random >> 26 & 3) != 0;
        member->wish = (random >> 20 & 7) < 4 ? (uint8_t)(random >> 20 & 3) : MEMBER_AS_NEEDED;
        member->lost_ns = member->caught_up ? 0 : (random >> 24 & 3) * S;
        member->replaces = (random >> 16 & 3) == 0 ? (uint16_t)((random >> 8 & 255) % (i + 1)) : 0;
        voters += member->votes;
    }
    return view;
}

static const struct voter_rules_member *find(const struct voter_rules_view *view, uint16_t node)
{
    return &view->member[node - 1];
}

static void check_change(const struct voter_rules_view *view, const struct paxos_members *next)
{
    size_t caught_up = 0;

    assert_in_range(next->count, 1, PAXOS_VOTERS_MAX);
    for (size_t i = 0; i < next->count; i++) {
        const struct voter_rules_member *member = find(view, next->node[i]);
        caught_up += member->caught_up;
        assert_true(member->votes || member->caught_up);
        assert_true(member->votes || member->wish <= MEMBER_ALWAYS_VOTES);
        assert_true(i == 0 || next->node[i - 1] < next->node[i]);
    }
    assert_true(2 * caught_up > next->count);
}

// For random views: every step is safe, and the steps come to an end if nothing else changes.
static void every_sequence_of_steps_is_safe_and_ends(void **state)
{
    enum { VIEWS = 20000, STEPS_MAX = 2 * PAXOS_NODES_MAX };
    struct voter_rules_step step;
    size_t changes = 0;

    (void)state;
    for (uint32_t seed = 0; seed < VIEWS; seed++) {
        struct voter_rules_view view = make_view(seed * 2654435761u);
        size_t steps = 0;
        for (voter_rules_decide(&view, &step); step.verdict == VOTER_RULES_CHANGES;
             voter_rules_decide(&view, &step)) {
            check_change(&view, &step.next);
            for (size_t i = 0; i < view.count; i++)
                view.member[i].votes = paxos_members_contain(&step.next, view.member[i].node);
            assert_in_range(++steps, 1, STEPS_MAX);
        }
        changes += steps;
    }
    assert_true(changes > VIEWS / 2);
}

// ---- Observing the members ----------------------------------------------------------------------

enum { LOOK_MS = 200 };

// Observes two nodes for `seconds`. Node 1 is caught up, and node 9 is if `caught_up` is set.
static void look(struct voter_rules_watch *watch, uint64_t *now_ns, uint64_t seconds,
                 bool caught_up)
{
    const struct voter_rules_observation sights[] = {{.node = 1, .caught_up = true},
                                                     {.node = 9, .caught_up = caught_up}};

    for (uint64_t ms = 0; ms < seconds * 1000; ms += LOOK_MS) {
        *now_ns += LOOK_MS * 1000000ull;
        voter_rules_observe(watch, sights, 2, *now_ns);
    }
}

static void node_counts_as_caught_up_after_five_seconds(void **state)
{
    struct voter_rules_watch watch = {0};
    uint64_t now_ns = 100 * S;

    (void)state;
    look(&watch, &now_ns, 5, true);
    // The first observation only starts the clock.
    assert_false(voter_rules_is_caught_up(voter_rules_seen(&watch, 1)));
    look(&watch, &now_ns, 1, false);
    assert_true(voter_rules_is_caught_up(voter_rules_seen(&watch, 1)));
    look(&watch, &now_ns, 4, true);
    assert_false(voter_rules_is_caught_up(voter_rules_seen(&watch, 9)));
    assert_int_equal(voter_rules_seen(&watch, 9)->lost_ns, 10 * S - LOOK_MS * 1000000ull);
    look(&watch, &now_ns, 1, true);
    assert_true(voter_rules_is_caught_up(voter_rules_seen(&watch, 9)));
    assert_int_equal(voter_rules_seen(&watch, 9)->lost_ns, 0);
    assert_null(voter_rules_seen(&watch, 2));
    assert_false(voter_rules_is_caught_up(NULL));
}

static void time_without_observations_does_not_count(void **state)
{
    struct voter_rules_watch watch = {0};
    uint64_t now_ns = 100 * S;

    (void)state;
    look(&watch, &now_ns, 10, false);
    now_ns += LONG_S * S;
    look(&watch, &now_ns, 1, false);
    assert_false(voter_rules_is_caught_up(voter_rules_seen(&watch, 1)));
    assert_in_range(voter_rules_seen(&watch, 9)->lost_ns, 1, S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_step_that_applies_is_taken),
        cmocka_unit_test(no_voter_is_replaced_if_replace_after_is_zero),
        cmocka_unit_test(every_sequence_of_steps_is_safe_and_ends),
        cmocka_unit_test(node_counts_as_caught_up_after_five_seconds),
        cmocka_unit_test(time_without_observations_does_not_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
