// SPDX-License-Identifier: Apache-2.0
// Tests of the steps of a read. Each step runs once, after its wait, and not at all if the request
// is refused.
#include "tests/unit/api/check.h"

#include <stdlib.h>

#include "api/read.h"
#include "tests/unit/edge/backend.h"

struct fixture {
    struct fake_backend backend;
    struct frontend frontend;
    struct service service;
    struct client_address client;
    struct request request;
    bool parked;
    int steps;  // steps that have run
    int checks; // calls of `may`
    struct live_view taken;
};

static const struct access_mode closed_node = {.closed = true};
static const struct route route = {.pattern = "/v1/whoami", .needs = NEEDS_ANYBODY};

static struct fixture *fixture_of(struct request *request)
{
    return CONTAINER_OF(request, struct fixture, request);
}

static bool park(struct request *request)
{
    assert_false(fixture_of(request)->parked);
    return fixture_of(request)->parked = true;
}

static void unpark(struct request *request)
{
    fixture_of(request)->parked = false;
}

static bool has_peers(void *context)
{
    (void)context;
    return false;
}

// Leaves the wait pending: the test completes it with end_wait.
static void hold(void *context, struct read_wait *wait)
{
    (void)context;
    (void)wait;
}

static void end_wait(struct fixture *fixture, enum error error)
{
    assert_true(fixture->parked);
    fixture->request.read.complete(&fixture->request.read, error);
    fixture->request.finish(&fixture->request);
}

static const struct carrier carrier = {.park = park, .unpark = unpark};

static int setup(void **state)
{
    struct fixture *fixture = *state = calloc(1, sizeof *fixture);
    struct service *service = &fixture->service;

    backend_start(&fixture->backend);
    fixture->backend.status.alone = false;
    service->backend = fixture->backend.port;
    service->backend.read_at_once = has_peers;
    service->backend.read = hold;
    service->frontend = &fixture->frontend;
    service->access_mode = &closed_node;
    service_open(service, fixture->backend.live, 0);
    fixture->request.carrier = &carrier;
    fixture->request.service = service;
    fixture->request.client = &fixture->client;
    fixture->request.route = &route;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    request_deinit(&fixture->request);
    backend_stop(&fixture->backend);
    free(fixture);
    return 0;
}

static void step(struct request *request)
{
    fixture_of(request)->steps++;
}

static void answer(struct request *request, struct view *view)
{
    assert_true(request->reply.has_zxid);
    assert_int_equal(request->reply.zxid, view_position(view)->zxid);
    step(request);
}

static void assert_refused(const struct fixture *fixture, enum error error)
{
    assert_false(fixture->parked);
    assert_int_equal(fixture->steps, 0);
    assert_int_equal(fixture->request.reply.error, error);
}

static void an_answer_follows_the_barrier_once(void **state)
{
    struct fixture *fixture = *state;

    read_then(&fixture->request, answer);
    assert_true(fixture->request.read.barrier);
    assert_int_equal(fixture->steps, 0);
    end_wait(fixture, ERROR_OK);
    assert_int_equal(fixture->steps, 1);
    read_again(&fixture->request, answer);
    assert_int_equal(fixture->steps, 2);
    assert_false(fixture->parked);
}

static void a_failed_barrier_refuses_the_request(void **state)
{
    struct fixture *fixture = *state;

    read_then(&fixture->request, answer);
    end_wait(fixture, ERROR_NO_LEADER);
    assert_refused(fixture, ERROR_NO_LEADER);
}

static void a_local_read_waits_once_for_its_position(void **state)
{
    struct fixture *fixture = *state;

    fixture->request.query.value[QUERY_CONSISTENCY] = CONSISTENCY_LOCAL;
    fixture->request.query.value[QUERY_MIN_ZXID] = 1000;
    read_then(&fixture->request, answer);
    assert_int_equal(fixture->request.read.min_zxid, 1000);
    end_wait(fixture, ERROR_BEHIND);
    assert_refused(fixture, ERROR_BEHIND);
}

static bool may_if_found(struct request *request)
{
    fixture_of(request)->checks++;
    return request->auth.found;
}

// The client was authenticated as the user `anonymous`, which does not exist in the view.
static void rights_are_checked_again_in_the_view(void **state)
{
    struct fixture *fixture = *state;

    fixture->request.auth = (struct auth){.principal.requester.kind = REQUESTER_USER,
                                          .found = true,
                                          .silent = true,
                                          .closed = true,
                                          .made = true,
                                          .as_of = UINT64_MAX};
    read_if(&fixture->request, may_if_found, answer);
    assert_int_equal(fixture->checks, 1);
    end_wait(fixture, ERROR_OK);
    assert_int_equal(fixture->checks, 2);
    assert_int_equal(fixture->steps, 0);
}

static void an_unknown_session_is_refused_only_after_a_barrier(void **state)
{
    struct fixture *fixture = *state;

    fixture->request.session.id = 7;
    read_check_session(&fixture->request, step);
    assert_int_equal(fixture->request.reply.status, STATUS_NONE);
    end_wait(fixture, ERROR_OK);
    assert_refused(fixture, ERROR_SESSION_EXPIRED);
}

static void a_revision_leaves_the_session_check_to_the_write(void **state)
{
    struct fixture *fixture = *state;

    fixture->request.session.id = 7;
    fixture->request.revises = true;
    read_again(&fixture->request, answer);
    assert_int_equal(fixture->steps, 1);
}

static void a_step_follows_a_sleep(void **state)
{
    struct fixture *fixture = *state;

    read_sleep(&fixture->request, 1, step);
    end_wait(fixture, ERROR_BEHIND);
    assert_int_equal(fixture->steps, 1);
}

static void take(struct request *request, struct view *view)
{
    fixture_of(request)->taken = read_take_view(request);
    assert_ptr_equal(fixture_of(request)->taken.view, view);
}

static void a_view_that_was_taken_stays_open(void **state)
{
    struct fixture *fixture = *state;
    struct znode node;

    read_again(&fixture->request, take);
    assert_int_equal(view_get(fixture->taken.view, "/", 1, false, &node), ERROR_OK);
    live_release(fixture->backend.live, &fixture->taken);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_answer_follows_the_barrier_once),
        TEST(a_failed_barrier_refuses_the_request),
        TEST(a_local_read_waits_once_for_its_position),
        TEST(rights_are_checked_again_in_the_view),
        TEST(an_unknown_session_is_refused_only_after_a_barrier),
        TEST(a_revision_leaves_the_session_check_to_the_write),
        TEST(a_step_follows_a_sleep),
        TEST(a_view_that_was_taken_stays_open),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
