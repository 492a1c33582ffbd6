// SPDX-License-Identifier: Apache-2.0
// When a node reports that it is ready, and which reason it gives when it is not.
#include "server/members/node_status.h"
#include "storage/command/format.h"

#include <string.h>

#include "tests/unit/cmocka_test.h"

static const uint64_t NOW_NS = 100000000000;

// Node 2 of three, which follows node 1 and is caught up.
struct fixture {
    struct identity identity;
    struct node_facts facts;
    struct core_loop_status loop;
    struct node_status status;
};

static void init(struct fixture *fixture)
{
    *fixture =
        (struct fixture){.identity = {.node = 2},
                         .loop = {.paxos = {.role = PAXOS_FOLLOWER,
                                            .leader = 1,
                                            .applied = 5000,
                                            .decided = 5000,
                                            .members = {.epoch = 1, .count = 3, .node = {1, 2, 3}}},
                                  .peer_count = 2}};
    fixture->facts = (struct node_facts){.identity = &fixture->identity,
                                         .members = {.count = 3,
                                                     .row = {{.node = 1}, {.node = 2}, {.node = 3}},
                                                     .given = 7,
                                                     .last = 3},
                                         .format = FORMAT_20,
                                         .zxid = 5000,
                                         .age_us = 200000,
                                         .client = "",
                                         .now_ns = NOW_NS};
    fixture->loop.peers[0] = (struct core_loop_peer){
        .node = 1,
        .heard_ns = NOW_NS - 100000000,
        .report = {.role = PAXOS_LEADER, .serving = true, .applied = 5000, .zxid = 5000}};
    fixture->loop.peers[1] = (struct core_loop_peer){
        .node = 3, .heard_ns = NOW_NS - 100000000, .report = {.applied = 5000}};
    fixture->loop.peers[0].report.links = (struct report_links){2, {{2, true}, {3, true}}};
    fixture->loop.peers[1].report.links = (struct report_links){2, {{1, true}, {2, true}}};
    fixture->loop.peers[0].connection.connected = true;
    fixture->loop.peers[1].connection.connected = true;
}

static const char *reason(struct fixture *fixture)
{
    node_status_fill(&fixture->facts, &fixture->loop, &fixture->status);
    assert_int_equal(fixture->status.serving, fixture->status.reason[0] == '\0');
    return fixture->status.reason;
}

static void a_follower_that_is_caught_up_is_ready(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    assert_string_equal(reason(&fixture), "");
    assert_string_equal(fixture.status.members[2].reason, "");
    assert_int_equal(fixture.status.tolerates, 1);
}

static void a_follower_in_an_old_format_says_what_to_run(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.facts.format = FORMAT_19;
    assert_non_null(strstr(reason(&fixture), "run `curlew upgrade 20`"));
}

static void only_a_voting_follower_waits_for_a_link_to_a_voter(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.loop.peers[1].awaited = true;
    assert_non_null(strstr(reason(&fixture), "waits up to 35 s for its link to node 3"));
    fixture.loop.paxos.members = (struct paxos_members){.count = 2, .node = {1, 2}};
    assert_string_equal(reason(&fixture), "");
    fixture.loop.paxos.members = (struct paxos_members){.count = 2, .node = {1, 3}};
    assert_string_equal(reason(&fixture), "");
    init(&fixture);
    fixture.loop.peers[1].awaited = fixture.loop.paxos.serving = true;
    fixture.loop.paxos.role = PAXOS_LEADER;
    fixture.loop.paxos.leader = 2;
    assert_string_equal(reason(&fixture), "");
}

static void a_leader_that_executes_nothing_is_not_ready(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.facts.heartbeat_us = 100000;
    fixture.loop.paxos.role = PAXOS_LEADER;
    fixture.loop.paxos.leader = 2;
    fixture.loop.paxos.serving = true;
    fitness_issue(&fixture.loop.fitness.execute, 5001, NOW_NS - 500000000);
    assert_string_equal(reason(&fixture), "");
    fixture.facts.now_ns += 3000000000;
    assert_non_null(strstr(reason(&fixture), "has executed nothing for 4 s"));
    fitness_done(&fixture.loop.fitness.execute, 5001, fixture.facts.now_ns);
    fixture.loop.peers[1].heard_ns = fixture.facts.now_ns;
    assert_string_equal(reason(&fixture), "");
}

static void a_disk_that_is_always_slow_does_not_count_as_hanging(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.facts.heartbeat_us = 100000;
    fitness_issue(&fixture.loop.fitness.flush, 1, NOW_NS - 7000000000);
    fitness_done(&fixture.loop.fitness.flush, 1, NOW_NS - 4000000000);
    fitness_issue(&fixture.loop.fitness.flush, 2, NOW_NS - 4000000000);
    assert_string_equal(reason(&fixture), "");
    fitness_issue(&fixture.loop.fitness.flush, 2, NOW_NS - 4000000000);
    fixture.loop.fitness.flush.since_ns = NOW_NS - 8000000000;
    assert_non_null(strstr(reason(&fixture), "not finished a write of the journal"));
}

static void a_node_that_cannot_follow_yet_names_the_leader(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.loop.paxos.leader = 0;
    fixture.loop.paxos.applied = 4000;
    assert_string_equal(reason(&fixture),
                        "the node is catching up with the leader, node 1: 1000 slots behind");
}

static void a_refusal_is_the_reason_why_there_is_no_leader(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.loop.paxos.leader = 0;
    fixture.loop.peers[0].report.serving = false;
    snprintf(fixture.loop.peers[1].connection.refused,
             sizeof fixture.loop.peers[1].connection.refused, "two addresses are swapped");
    assert_string_equal(reason(&fixture), "two addresses are swapped");
}

static void a_long_heartbeat_raises_the_age_limit(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.facts.age_us = 12000000;
    assert_non_null(strstr(reason(&fixture), "12 s old"));
    fixture.facts.heartbeat_us = 5000000;
    assert_string_equal(reason(&fixture), "");
}

static void a_full_disk_is_reported(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.facts.disk_full = fixture.facts.closed = true;
    fixture.loop.peers[1].report.disk_full = true;
    assert_string_equal(reason(&fixture), "");
    assert_false(fixture.status.members[0].disk_full);
    assert_true(fixture.status.members[1].disk_full);
    assert_int_equal(fixture.status.members[1].access, MEMBER_CLOSED);
    assert_int_equal(fixture.status.members[2].access, MEMBER_OPEN);
    assert_true(fixture.status.members[2].disk_full);
}

static void a_node_that_is_many_slots_behind_is_not_ready(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.loop.peers[0].report.applied = 15000;
    assert_string_equal(reason(&fixture), "");
    fixture.loop.peers[0].report.applied = 15001;
    assert_string_equal(reason(&fixture), "the node is catching up: 10001 slots behind the leader");
}

static void a_node_that_is_slightly_behind_for_long_is_not_ready(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.loop.peers[0].report.applied = 7041;
    fixture.facts.age_us = 5000000;
    assert_string_equal(reason(&fixture), "");
    fixture.facts.age_us = 12300000;
    assert_string_equal(reason(&fixture),
                        "the node is behind: its data is 12 s old, 2041 slots behind the leader");
}

static void a_node_that_has_not_caught_up_since_its_start_is_not_ready(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.loop.peers[0].report.applied = 5003;
    fixture.facts.age_us = UINT64_MAX;
    assert_string_equal(reason(&fixture), "the node is catching up: 3 slots behind the leader");
    fixture.loop.peers[0].report.applied = 5000;
    assert_string_equal(
        reason(&fixture),
        "the node has just started to follow and is waiting for the leader's next heartbeat");
}

static void a_leader_never_counts_as_behind(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.loop.paxos = (struct paxos_status){
        .role = PAXOS_LEADER, .leader = 2, .serving = true, .members = fixture.loop.paxos.members};
    fixture.facts.age_us = UINT64_MAX;
    assert_string_equal(reason(&fixture), "");
}

static void a_leader_that_hears_no_majority_is_not_ready(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.loop.paxos.role = PAXOS_LEADER;
    fixture.loop.paxos.leader = 2;
    fixture.loop.paxos.serving = true;
    fixture.loop.peers[0].heard_ns = NOW_NS - 900000000;
    assert_string_equal(reason(&fixture), "");
    assert_string_equal(fixture.status.members[0].reason,
                        "node 2 has not heard from this member for 1 s");
    fixture.loop.peers[1].heard_ns = NOW_NS - 900000000;
    assert_non_null(strstr(reason(&fixture), "no quorum: this node reaches 1 of 3 voters"));
}

static void a_node_that_does_not_hear_the_leader_is_not_ready(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.loop.peers[0].heard_ns = NOW_NS - 1000000000;
    assert_string_equal(reason(&fixture), "the leader, node 1, does not answer or is not ready");
    fixture.loop.paxos.leader = 0;
    assert_string_equal(reason(&fixture), "no leader is known; one is being elected");
    fixture.loop.paxos.obstacle = (struct paxos_obstacle){.kind = PAXOS_FEW_REPLIES, .count = 1};
    assert_non_null(strstr(reason(&fixture), "replies in time from only 1 of 3 voters, and 2 are"));
    fixture.loop.paxos.obstacle = (struct paxos_obstacle){.kind = PAXOS_OTHER_LEADER, .node = 1};
    assert_non_null(strstr(reason(&fixture), "another voter supports node 1"));
    fixture.loop.peers[1].round_trip_us = 3000000;
    assert_non_null(strstr(reason(&fixture), "; a round trip to node 3 takes 3000 ms"));
    fixture.loop.peers[1].heard_ns = 0;
    assert_string_equal(
        reason(&fixture),
        "no quorum: this node reaches 1 of 3 voters, itself included, and 2 are needed");
}

static void each_member_says_why_it_is_not_ready(void **state)
{
    struct fixture fixture;
    struct core_loop_peer *third = &fixture.loop.peers[1];
    const char *told = fixture.status.members[2].reason;

    (void)state;
    init(&fixture);
    strcpy(third->report.reason, "the node is shutting down");
    assert_string_equal(reason(&fixture), "");
    assert_string_equal(told, "the node is shutting down");
    assert_int_equal(fixture.status.tolerates, 0);
    third->heard_ns = NOW_NS - 12500000000;
    reason(&fixture);
    assert_string_equal(told, "node 2 has not heard from this member for 12 s");
    strcpy(third->connection.refused, "node 3 belongs to another cluster");
    reason(&fixture);
    assert_string_equal(told, "node 3 belongs to another cluster");
    third->connection.refused[0] = '\0';
    third->heard_ns = 0;
    reason(&fixture);
    assert_string_equal(told, "node 2 has not heard from this member since it started");
}

// Node 8 is a spare: it does not vote.
static void spares_do_not_count_for_the_quorum(void **state)
{
    struct fixture fixture;
    struct members *members = &fixture.facts.members;

    (void)state;
    init(&fixture);
    members->row[members->count++] = (struct member){.node = 8};
    members->last = 8;
    assert_string_equal(reason(&fixture), "");
    assert_int_equal(fixture.status.member_count, 4);
    assert_int_equal(fixture.status.voters, 3);
    assert_int_equal(fixture.status.tolerates, 1);
    assert_true(fixture.status.members[3].spare);
    fixture.identity.node = 8;
    fixture.loop.paxos.leader = 0;
    fixture.loop.peers[0].heard_ns = 0;
    assert_string_equal(reason(&fixture),
                        "no quorum: this node reaches 1 of 3 voters, and 2 are needed");
}

static uint64_t replaced_in_ms(struct fixture *fixture)
{
    reason(fixture);
    return fixture->status.members[2].replaced_in_ms;
}

// Node 3 votes and has been silent for 12 s; node 8 is the spare.
static void the_time_until_a_spare_replaces_a_voter_is_reported(void **state)
{
    struct fixture fixture;
    struct members *members = &fixture.facts.members;

    (void)state;
    init(&fixture);
    fixture.facts.replace_after_ms = 600000;
    fixture.loop.peers[1].heard_ns = NOW_NS - 12000000000;
    assert_int_equal(replaced_in_ms(&fixture), UINT64_MAX);
    members->row[members->count++] = (struct member){.node = 8};
    members->last = 8;
    assert_int_equal(replaced_in_ms(&fixture), UINT64_MAX); // the spare has not been heard from
    fixture.loop.peers[fixture.loop.peer_count++] =
        (struct core_loop_peer){.node = 8, .heard_ns = NOW_NS, .report = {.applied = 5000}};
    assert_int_equal(replaced_in_ms(&fixture), 588000);
    assert_int_equal(fixture.status.members[0].replaced_in_ms, UINT64_MAX);
    assert_int_equal(fixture.status.members[3].replaced_in_ms, UINT64_MAX);
    fixture.facts.replace_after_ms = 5000;
    assert_int_equal(replaced_in_ms(&fixture), 0);
    fixture.loop.peers[1].heard_ns = NOW_NS + 1; // heard after `now_ns` was read
    assert_int_equal(replaced_in_ms(&fixture), UINT64_MAX);
    fixture.loop.peers[1].heard_ns = NOW_NS - 12000000000;
    members->row[3].wish = MEMBER_NEVER_VOTES;
    assert_int_equal(replaced_in_ms(&fixture), UINT64_MAX);
    members->row[3].wish = MEMBER_AS_NEEDED;
    fixture.facts.replace_after_ms = 0;
    assert_int_equal(replaced_in_ms(&fixture), UINT64_MAX);
}

// The quorum is computed from the voters of the current epoch, whether or not they are initial
// members.
static void the_voters_of_the_present_epoch_count(void **state)
{
    struct fixture fixture;
    struct members *members = &fixture.facts.members;

    (void)state;
    init(&fixture);
    members->row[members->count++] = (struct member){.node = 8};
    members->last = 8;
    fixture.loop.paxos.members = (struct paxos_members){.epoch = 2, .count = 2, .node = {1, 8}};
    assert_string_equal(reason(&fixture), "");
    assert_int_equal(fixture.status.config_epoch, 2);
    assert_int_equal(fixture.status.voters, 2);
    assert_int_equal(fixture.status.tolerates, 0);
    assert_true(fixture.status.members[1].spare);
    assert_true(fixture.status.members[2].spare);
    assert_false(fixture.status.members[3].spare);
    fixture.loop.paxos.leader = 0;
    fixture.loop.peers[0].report.serving = false;
    assert_string_equal(reason(&fixture),
                        "no quorum: this node reaches 1 of 2 voters, and 2 are needed");
}

static void a_removed_node_reports_its_removal(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.facts.members.last = 9;
    fixture.facts.members.departures = 1;
    fixture.identity.node = 9;
    assert_string_equal(reason(&fixture), "node 9 was removed from the cluster: stop it");
}

static void a_replacement_for_a_voter_is_ready_when_it_votes(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture);
    fixture.identity.node = 8;
    fixture.facts.members.row[fixture.facts.members.count++] =
        (struct member){.node = 8, .replaces = 2};
    assert_string_equal(reason(&fixture), "the node replaces node 2, and does not vote yet");
    assert_string_equal(fixture.status.members[3].reason, ""); // its member status shows no fault
    fixture.facts.members.row[3].wish = MEMBER_NEVER_VOTES;
    assert_string_equal(reason(&fixture), "");
    fixture.facts.members.row[3].wish = MEMBER_AS_NEEDED;
    fixture.loop.paxos.members.node[1] = 8;
    assert_string_equal(reason(&fixture), "");
    fixture.loop.paxos.members = (struct paxos_members){.epoch = 2, .count = 1, .node = {1}};
    assert_string_equal(reason(&fixture), ""); // replacing a spare needs no wait
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_follower_that_is_caught_up_is_ready),
        cmocka_unit_test(a_follower_in_an_old_format_says_what_to_run),
        cmocka_unit_test(only_a_voting_follower_waits_for_a_link_to_a_voter),
        cmocka_unit_test(a_leader_that_executes_nothing_is_not_ready),
        cmocka_unit_test(a_disk_that_is_always_slow_does_not_count_as_hanging),
        cmocka_unit_test(a_node_that_cannot_follow_yet_names_the_leader),
        cmocka_unit_test(a_refusal_is_the_reason_why_there_is_no_leader),
        cmocka_unit_test(a_long_heartbeat_raises_the_age_limit),
        cmocka_unit_test(a_full_disk_is_reported),
        cmocka_unit_test(a_node_that_is_many_slots_behind_is_not_ready),
        cmocka_unit_test(a_node_that_is_slightly_behind_for_long_is_not_ready),
        cmocka_unit_test(a_node_that_has_not_caught_up_since_its_start_is_not_ready),
        cmocka_unit_test(a_leader_never_counts_as_behind),
        cmocka_unit_test(a_leader_that_hears_no_majority_is_not_ready),
        cmocka_unit_test(a_node_that_does_not_hear_the_leader_is_not_ready),
        cmocka_unit_test(each_member_says_why_it_is_not_ready),
        cmocka_unit_test(spares_do_not_count_for_the_quorum),
        cmocka_unit_test(the_time_until_a_spare_replaces_a_voter_is_reported),
        cmocka_unit_test(the_voters_of_the_present_epoch_count),
        cmocka_unit_test(a_removed_node_reports_its_removal),
        cmocka_unit_test(a_replacement_for_a_voter_is_ready_when_it_votes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
