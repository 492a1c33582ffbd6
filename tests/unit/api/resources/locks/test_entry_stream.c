// SPDX-License-Identifier: Apache-2.0
// Tests of a lock's stream, with renewals that complete at moments that the simulator cannot
// choose.
#include "tests/unit/api/check.h"

#include <semaphore.h>

#include "api/resources/locks/entry_stream.h"
#include "tests/unit/edge/backend.h"

static struct fixture {
    struct fake_backend backend;
    struct busy_timer timer;
    struct frontend frontend;
    struct service service;
    struct request request;
    uint64_t token;
    struct read_wait *renewal; // in flight
    void (*after_look)(void);  // called once, when the next view is closed
    sem_t executed;
} fixture;

// ---- The node and the connection ----------------------------------------------------------------

// The linker redirects calls of live_release to the wrapper.
void __real_live_release(struct live *live, struct live_view *view);
void __wrap_live_release(struct live *live, struct live_view *view);
void __wrap_live_release(struct live *live, struct live_view *view)
{
    void (*after_look)(void) = fixture.after_look;

    __real_live_release(live, view);
    fixture.after_look = NULL;
    if (after_look != NULL)
        after_look();
}

static void hold_renewal(void *context, struct read_wait *wait)
{
    (void)context;
    fixture.renewal = wait;
}

static void complete_renewal(enum error error)
{
    struct read_wait *wait = fixture.renewal;

    assert_non_null(wait);
    fixture.renewal = NULL;
    wait->complete(wait, error);
}

static void set_ack_timeout(struct request *request, uint32_t milliseconds)
{
    (void)request;
    (void)milliseconds;
}

// This stub and the next return false, so that heartbeats do nothing.
static bool is_acknowledged(struct request *request, uint32_t milliseconds)
{
    (void)request;
    (void)milliseconds;
    return false;
}

static bool has_room(struct request *request)
{
    (void)request;
    return false;
}

static void executed(struct submission *submission, enum error error, struct blob *result)
{
    (void)submission;
    (void)error;
    blob_unref(result);
    sem_post(&fixture.executed);
}

static void execute(const struct op *op)
{
    struct submission submission = {.complete = executed};
    struct buffer encoded = {0};

    command_encode_begin(&encoded,
                         &(struct command){.op_count = 1, .requester.kind = REQUESTER_OPEN});
    command_encode_op(&encoded, op);
    submission.command = blob_copy(encoded.data, encoded.length);
    fixture.backend.port.submit(&fixture.backend, &submission);
    sem_wait(&fixture.executed);
    blob_unref(submission.command);
    buffer_deinit(&encoded);
}

// Opens the stream of the only entry of a lock.
static const struct carrier carrier = {
    .set_ack_timeout = set_ack_timeout, .is_acknowledged = is_acknowledged, .has_room = has_room};

static int set_up(void **state)
{
    static const struct route route = {.needs = NEEDS_NOTHING};
    static const struct client_address plain = {0};
    static const uint8_t proof[SESSION_PROOF_BYTES];
    struct entry_settings settings = {.binding = {.node = 1, .boot = 1, .counter = 1},
                                      .timeout_ms = 10000,
                                      .give_up_ns = UINT64_MAX};
    struct node_status status;

    (void)state;
    memset(&fixture, 0, sizeof fixture);
    sem_init(&fixture.executed, 0, 0);
    backend_start(&fixture.backend);
    fixture.frontend.hub = hub_start(&fixture.timer);
    fixture.service =
        (struct service){.backend = fixture.backend.port, .frontend = &fixture.frontend};
    service_open(&fixture.service, fixture.backend.live, 0);
    fixture.service.backend.read = hold_renewal;
    fixture.request = (struct request){
        .service = &fixture.service, .carrier = &carrier, .client = &plain, .route = &route};
    execute(&(struct op){.type = OP_ENTER,
                         .kind = ZNODE_EPHEMERAL,
                         .path = "/lock",
                         .path_length = 5,
                         .session = {.timeout_ms = settings.timeout_ms,
                                     .binding = settings.binding,
                                     .proof = proof}});
    fixture.backend.port.status(&fixture.backend, &status);
    fixture.token = settings.token = status.zxid;
    entry_stream_open(&fixture.request, &settings);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    stream_free(fixture.request.reply.stream);
    if (fixture.renewal != NULL)
        complete_renewal(ERROR_DRAINING);
    hub_stop(fixture.frontend.hub);
    backend_stop(&fixture.backend);
    sem_destroy(&fixture.executed);
    return 0;
}

// Returns the number of bytes that the client gets, or STREAM_AT_END.
static ssize_t read_stream(void)
{
    char piece[64];

    return stream_read(fixture.request.reply.stream, piece, sizeof piece);
}

// ---- Tests --------------------------------------------------------------------------------------

static void the_token_follows_a_confirmed_renewal(void **state)
{
    (void)state;
    assert_int_equal(read_stream(), 0);
    complete_renewal(ERROR_NO_LEADER);
    assert_int_equal(read_stream(), 0);
    complete_renewal(ERROR_OK);
    assert_true(read_stream() > 0);
}

// Executes the end of the session, as a node that catches up does. The renewal's barrier then
// passes.
static void catch_up(void)
{
    execute(&(struct op){.type = OP_SESSION_CLOSE, .session.id = fixture.token});
    complete_renewal(ERROR_OK);
}

static void a_view_from_before_the_renewal_does_not_confirm_the_lock(void **state)
{
    (void)state;
    assert_int_equal(read_stream(), 0);
    fixture.after_look = catch_up;
    assert_int_equal(read_stream(), 0);
    assert_int_equal(read_stream(), STREAM_AT_END);
}

// The sanitizers check that the memory is freed once, and not too early.
static void a_renewal_may_outlive_its_stream(void **state)
{
    (void)state;
    assert_int_equal(read_stream(), 0);
    stream_free(fixture.request.reply.stream);
    fixture.request.reply.stream = NULL;
    complete_renewal(ERROR_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_token_follows_a_confirmed_renewal, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_view_from_before_the_renewal_does_not_confirm_the_lock,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_renewal_may_outlive_its_stream, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
