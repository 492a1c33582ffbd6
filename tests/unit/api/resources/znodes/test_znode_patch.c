// SPDX-License-Identifier: Apache-2.0
// Tests of merges that wait for their turn. The backend holds the first merge, so that the others
// meet it. The test's thread acts as the HTTP worker.
#include "tests/unit/api/check.h"

#include <semaphore.h>
#include <unistd.h>

#include "api/handlers.h"
#include "base/clock.h"
#include "tests/unit/edge/backend.h"

enum { CLIENTS = 4, PATIENCE_S = 120 };

struct client {
    struct request request;
    sem_t unparked;
    bool parked;
    bool closed;
};

static struct {
    struct fake_backend backend;
    struct busy_timer timer;
    struct frontend frontend;
    struct service service;
    struct client_address address;
    struct client clients[CLIENTS];
    size_t count;
} fixture;

static struct client *client_of(struct request *request)
{
    return CONTAINER_OF(request, struct client, request);
}

static bool park(struct request *request)
{
    return client_of(request)->parked = true;
}

static void unpark(struct request *request)
{
    sem_post(&client_of(request)->unparked);
}

static struct rebind_request inspect(struct request *request)
{
    return (struct rebind_request){.closed = client_of(request)->closed};
}

// Starts a merge. It has no deadline, unless `wait_ms` is given.
static struct client *send_merge(const char *path, const char *body, uint64_t wait_ms)
{
    static const struct route route = {.pattern = "/v1/znodes", .needs = NEEDS_NOTHING};
    struct client *client = &fixture.clients[fixture.count++];
    struct request *request = &client->request;

    sem_init(&client->unparked, 0, 0);
    static const struct carrier carrier = {.park = park, .unpark = unpark, .inspect = inspect};
    *request = (struct request){.service = &fixture.service,
                                .carrier = &carrier,
                                .client = &fixture.address,
                                .route = &route,
                                .parts = {.path = "/v1/znodes/v", .path_length = 12},
                                .path_length = strlen(path),
                                .auth.principal.requester.kind = REQUESTER_OPEN};
    request->deadline_ns = wait_ms > 0 ? clock_monotonic_ns() + wait_ms * 1000000 : UINT64_MAX / 2;
    buffer_append(&request->path, path, strlen(path) + 1);
    buffer_text(&request->body, body);
    znode_patch(request);
    return client;
}

// Runs the steps of the request until it ends, and returns its status.
static int finish(struct client *client)
{
    while (client->parked) {
        sem_wait(&client->unparked);
        client->parked = false;
        client->request.finish(&client->request);
    }
    return client->request.reply.status;
}

static void assert_value(const char *expected)
{
    struct live_view view;
    struct znode node;

    assert_int_equal(live_acquire(fixture.backend.live, &view), ERROR_OK);
    assert_int_equal(view_get(view.view, "/v", 2, true, &node), ERROR_OK);
    assert_int_equal(node.stat.data_length, strlen(expected));
    assert_memory_equal(node.data, expected, strlen(expected));
    live_release(fixture.backend.live, &view);
}

static int set_up(void **state)
{
    static const struct access_mode open_node = {.closed = false};

    (void)state;
    alarm(PATIENCE_S);
    memset(&fixture, 0, sizeof fixture);
    backend_start(&fixture.backend);
    fixture.frontend.hub = hub_start(&fixture.timer);
    fixture.service = (struct service){.backend = fixture.backend.port,
                                       .frontend = &fixture.frontend,
                                       .access_mode = &open_node,
                                       .limits = {.body_bytes = 10000, .json_depth = 8}};
    service_open(&fixture.service, fixture.backend.live, 0);
    path_queues_init(&fixture.service.merges);
    backend_hold(&fixture.backend, true);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (size_t i = 0; i < fixture.count; i++) {
        request_deinit(&fixture.clients[i].request);
        sem_destroy(&fixture.clients[i].unparked);
    }
    path_queues_deinit(&fixture.service.merges);
    hub_stop(fixture.frontend.hub);
    backend_stop(&fixture.backend);
    return 0;
}

// They also finish while the node stops, like other writes that it has accepted.
static void merges_of_one_znode_are_written_once_and_in_order(void **state)
{
    struct client *a = send_merge("/v", "{\"a\":1}", 0), *b = send_merge("/v", "{\"b\":1}", 0);
    struct client *c = send_merge("/v", "{\"c\":1}", 0), *other = send_merge("/w", "{}", 0);

    (void)state;
    assert_int_equal(fixture.backend.held, 2);
    hub_drain(fixture.frontend.hub);
    backend_hold(&fixture.backend, false);
    assert_int_equal(finish(other), 201);
    assert_int_equal(finish(a), 201);
    assert_int_equal(finish(b), 200);
    assert_int_equal(finish(c), 200);
    assert_value("{\"a\":1,\"b\":1,\"c\":1}");
    assert_int_equal(fixture.backend.sequence, 4);
}

static void a_slow_merge_does_not_extend_the_deadlines_of_others(void **state)
{
    struct client *slow = send_merge("/v", "{\"a\":1}", 0);
    struct client *hurried = send_merge("/v", "{\"b\":1}", 10);
    struct client *patient = send_merge("/v", "{\"c\":1}", 0);

    (void)state;
    assert_int_equal(finish(send_merge("/v", "no JSON", 0)), 400);
    assert_int_equal(finish(hurried), 503);
    assert_int_equal(hurried->request.reply.error, ERROR_OVERLOADED);
    backend_hold(&fixture.backend, false);
    assert_int_equal(finish(slow), 201);
    assert_int_equal(finish(patient), 200);
    assert_value("{\"a\":1,\"c\":1}");
}

static void a_refused_merge_passes_its_turn_on(void **state)
{
    struct client *a = send_merge("/v", "{\"a\":1}", 0);
    struct client *refused = send_merge("/v", "{\"b\":1}", 0);
    struct client *c = send_merge("/v", "{\"c\":1}", 0);

    (void)state;
    backend_hold(&fixture.backend, false);
    assert_int_equal(finish(a), 201);
    fixture.service.limits.body_bytes = 10;
    assert_int_equal(finish(refused), 413);
    fixture.service.limits.body_bytes = 100;
    assert_int_equal(finish(c), 200);
    assert_value("{\"a\":1,\"c\":1}");
}

static void waiting_bulk_is_dropped_if_its_client_has_left(void **state)
{
    char large[SUBMISSION_SMALL_BYTES + 16];

    (void)state;
    snprintf(large, sizeof large, "{\"b\":\"%0*d\"}", SUBMISSION_SMALL_BYTES, 0);
    struct client *a = send_merge("/v", "{\"a\":1}", 0), *bulk = send_merge("/v", large, 0);
    struct client *small = send_merge("/v", "{\"c\":1}", 0);
    bulk->closed = small->closed = true;
    usleep((SUBMISSION_ABANDONED_MS + 1) * 1000);
    backend_hold(&fixture.backend, false);
    assert_int_equal(finish(a), 201);
    assert_int_equal(finish(bulk), STATUS_NONE);
    assert_true(bulk->request.reply.hang_up);
    assert_int_equal(finish(small), 200);
    assert_value("{\"a\":1,\"c\":1}");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(merges_of_one_znode_are_written_once_and_in_order),
        TEST(a_slow_merge_does_not_extend_the_deadlines_of_others),
        TEST(a_refused_merge_passes_its_turn_on),
        TEST(waiting_bulk_is_dropped_if_its_client_has_left),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
