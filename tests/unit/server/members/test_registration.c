// SPDX-License-Identifier: Apache-2.0
// Member registration: how initial members and joining nodes become rows of the state.
#include "server/members/registration.h"

#include <string.h>

#include "base/clock.h"
#include "tests/unit/edge/backend.h"
#include "tests/unit/cmocka_test.h"

static const uint64_t PATIENCE_NS = 60000000000;

struct fixture {
    struct fake_backend backend;
    struct registration *registration;
    struct registration_ports ports;
    bool leads;
    size_t submitted;
};

static void submit(void *context, struct submission *submission)
{
    struct fixture *fixture = context;

    fixture->submitted++;
    fixture->backend.port.submit(fixture->backend.port.context, submission);
}

static bool leads(void *context)
{
    return ((struct fixture *)context)->leads;
}

static struct fixture *open_fixture(void)
{
    static struct fixture fixture;
    const struct identity identity = {
        .node = 2,
        .initial_member_count = 2,
        .initial_members = {1, 2},
        .member_count = 2,
        .members = {{.node = 1, .incarnation = "a"}, {.node = 2, .incarnation = "b"}}};
    const struct peer_list list = {
        .count = 2,
        .entries = {{.node = 1, .host = "a", .port = 1}, {.node = 2, .host = "b", .port = 1}}};
    const struct host_port self = {.host = "b", .port = 1};

    fixture = (struct fixture){.leads = true,
                               .ports = {.context = &fixture, .submit = submit, .leads = leads}};
    backend_start(&fixture.backend);
    fixture.registration = registration_new(&identity, &list, &self, &fixture.ports);
    registration_read(fixture.registration, fixture.backend.live);
    return &fixture;
}

// Stops the backend, which first executes everything that was submitted.
static void close_fixture(struct fixture *fixture)
{
    backend_stop(&fixture->backend);
    registration_free(fixture->registration);
}

// Polls the state until it has `count` member rows, and returns them.
static struct members await_rows(struct fixture *fixture, size_t count)
{
    uint64_t until_ns = clock_monotonic_ns() + PATIENCE_NS;
    struct members members = {0};

    while (members.count != count) {
        struct live_view view;
        assert_true(clock_monotonic_ns() < until_ns);
        assert_int_equal(live_acquire(fixture->backend.live, &view), ERROR_OK);
        assert_int_equal(view_members(view.view, &members), ERROR_OK);
        live_release(fixture->backend.live, &view);
    }
    registration_read(fixture->registration, fixture->backend.live);
    return members;
}

static void the_leader_registers_the_initial_members_once(void **state)
{
    struct fixture *fixture = open_fixture();
    struct members told;

    (void)state;
    fixture->leads = false;
    registration_tick(fixture->registration, NULL);
    assert_int_equal(fixture->submitted, 0);
    registration_members(fixture->registration, &told); // the initial members, without rows yet
    assert_int_equal(told.count, 2);
    fixture->leads = true;
    registration_tick(fixture->registration, NULL);
    struct members rows = await_rows(fixture, 2);
    assert_string_equal(rows.row[1].address, "b:1");
    assert_memory_equal(rows.row[1].incarnation, "b", 2);
    registration_tick(fixture->registration, NULL);
    assert_int_equal(fixture->submitted, 1);
    close_fixture(fixture);
}

static void a_node_that_asks_before_the_first_tick_is_admitted(void **state)
{
    const struct joiner joiner = {.incarnation = "c", .wish = 3, .address = "c:1"};
    struct fixture *fixture = open_fixture();

    (void)state;
    registration_join(fixture->registration, &joiner);
    registration_join(fixture->registration, &joiner);
    assert_string_equal(await_rows(fixture, 3).row[2].address, "c:1");
    close_fixture(fixture);
}

static void a_joining_node_becomes_a_spare(void **state)
{
    const struct joiner joiner = {.incarnation = "c", .wish = 3, .address = "c:1"};
    struct fixture *fixture = open_fixture();
    struct members told;

    (void)state;
    registration_tick(fixture->registration, NULL);
    await_rows(fixture, 2);
    registration_join(fixture->registration, &joiner);
    registration_join(fixture->registration, &joiner);
    await_rows(fixture, 3);
    registration_members(fixture->registration, &told);
    assert_int_equal(members_of(&told, joiner.incarnation)->node, 3);
    assert_int_equal(members_find(&told, 3)->role, MEMBER_SPARE);
    close_fixture(fixture);
}

static struct registration *start_alone(struct fixture *fixture, const struct host_port *place)
{
    const struct identity identity = {.node = 1,
                                      .incarnation = "a",
                                      .initial_member_count = 1,
                                      .initial_members = {1},
                                      .member_count = 1,
                                      .members = {{.node = 1, .incarnation = "a"}}};
    const struct peer_list nobody = {0};
    struct registration *registration =
        registration_new(&identity, &nobody, place, &fixture->ports);

    registration_read(registration, fixture->backend.live);
    registration_tick(registration, NULL);
    return registration;
}

static void the_only_voter_gets_an_address_later(void **state)
{
    const struct host_port nowhere = {0}, place = {.host = "a", .port = 1};
    const uint64_t until_ns = clock_monotonic_ns() + PATIENCE_NS;
    struct fixture *fixture = open_fixture();

    (void)state;
    struct registration *first = start_alone(fixture, &nowhere);
    assert_string_equal(await_rows(fixture, 1).row[0].address, "");
    struct registration *second = start_alone(fixture, &place);
    while (strcmp(await_rows(fixture, 1).row[0].address, "a:1") != 0)
        assert_true(clock_monotonic_ns() < until_ns);
    struct registration *third = start_alone(fixture, &place);
    assert_int_equal(fixture->submitted, 2); // the third start submits nothing
    close_fixture(fixture);
    registration_free(first);
    registration_free(second);
    registration_free(third);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_leader_registers_the_initial_members_once),
        cmocka_unit_test(a_node_that_asks_before_the_first_tick_is_admitted),
        cmocka_unit_test(a_joining_node_becomes_a_spare),
        cmocka_unit_test(the_only_voter_gets_an_address_later),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
