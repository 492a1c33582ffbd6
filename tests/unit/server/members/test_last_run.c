// SPDX-License-Identifier: Apache-2.0
// A node that restarts with a shorter log than its last run had executed.
#include "server/members/last_run.h"

#include <string.h>

#include "tests/unit/cmocka_test.h"

enum { NODE = 3, BOOT = 5, RUN = 50, EXECUTED = 100 };

// Node 3 was admitted at its fifth start, and has executed slot 100 since.
static struct last_run met_before(void)
{
    struct last_run last_run = {0};
    struct node_met met = {.node = NODE, .incarnation = {NODE}, .boot = BOOT};

    met.runs.of[BOOT % PAXOS_RUNS_KEPT] = RUN;
    last_run_note_accepted(&last_run, &met);
    last_run_note_executed(&last_run, NODE, EXECUTED);
    last_run_note_executed(&last_run, NODE, EXECUTED - 1);
    last_run_note_executed(&last_run, NODE + PAXOS_NODES_MAX, EXECUTED + 1);
    return last_run;
}

static struct hello next_start(void)
{
    return (struct hello){
        .node = NODE, .incarnation = {NODE}, .boot = BOOT + 1, .run = RUN + 1, .log_end = EXECUTED};
}

static bool is_refused(const struct hello *hello)
{
    struct last_run last_run = met_before();
    struct failure why = {0};
    bool refused = last_run_refuses(&last_run, hello, &why);

    assert_int_equal(refused, strstr(why.text, "older copy of its data directory") != NULL);
    return refused;
}

static void copy_of_a_running_node_is_refused(void **state)
{
    struct hello hello = next_start();

    (void)state;
    assert_false(is_refused(&hello));
    hello.log_end--;
    assert_true(is_refused(&hello));
    hello.boot++; // however often it is started
    assert_true(is_refused(&hello));
}

static void all_other_hellos_are_accepted(void **state)
{
    struct hello hello = next_start();

    (void)state;
    hello.log_end = 0;
    hello.incarnation[0]++; // an empty directory replaces it
    assert_false(is_refused(&hello));
    hello = next_start();
    hello.log_end = 0;
    hello.node += PAXOS_NODES_MAX;
    assert_false(is_refused(&hello));
    hello = next_start(); // the admitted run reconnects
    hello.boot = BOOT;
    hello.run = RUN;
    hello.log_end = 0;
    assert_false(is_refused(&hello));
    hello.boot--; // an earlier run: the identity check decides
    hello.run--;
    assert_false(is_refused(&hello));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(copy_of_a_running_node_is_refused),
        cmocka_unit_test(all_other_hellos_are_accepted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
