// SPDX-License-Identifier: Apache-2.0
// Fuzz target: the bytes of one ZooKeeper client, split into arbitrary pieces. In between, its
// commands are executed, lost or refused, other clients change znodes that it watches, and read
// barriers pass late. Work that can be spread over several iterations takes as many as possible.
// Replies must come in request order, at most one for each request, and the zxid must never
// decrease.
//
// If the first byte is not 0, the client starts with a session. After it, a byte below SAYS_MAX
// gives the number of client bytes that follow. Any other byte selects an `enum happening`.
#include <string.h>

#include "base/log.h"
#include "tests/unit/storage/fixture.h"
#include "zookeeper/conversation.h"
#include "zookeeper/queue.h"
#include "storage/view/changes.h"
#include "zookeeper/jute.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { SAYS_MAX = 240, REPLY_HEADER_BYTES = 20, REQUESTS_MAX = 1024, WATCHES_BYTES_MAX = 65536 };

enum happening { EXECUTED, EXECUTED_TOO, PASSED, REFUSED, LOST, CHANGED, DELETED, HAPPENINGS };

struct harness {
    struct fixture *fixture;
    struct zk_service service;
    struct frontend frontend;
    struct access_mode access_mode;
    struct zk_watches watches;
    struct zk_long_read long_read;
    struct busy_timer timer;
    struct zk_ports ports;
    struct zk_client client;
    struct fifo submitted;
    struct read_wait *barrier;
    uint64_t seen; // zxid up to which changes were matched with watches
    bool joined;
    struct buffer said;  // client bytes that are not yet a complete frame
    bool greeted;        // the client has sent its first frame
    bool answered_hello; // the first frame has got its reply
    int32_t xids[REQUESTS_MAX];
    size_t asked, answered;
    bool vague; // a request has used ZK_XID_EVENT, so replies cannot be matched
    uint64_t zxid;
};

// ---- The node ----------------------------------------------------------------------------------

static void submit(void *context, struct submission *submission)
{
    struct harness *harness = context;

    fifo_push(&harness->submitted, &submission->link);
}

static bool read_at_once(void *context)
{
    (void)context;
    return false;
}

static void read_later(void *context, struct read_wait *wait)
{
    struct harness *harness = context;

    ASSERT(harness->barrier == NULL);
    harness->barrier = wait;
}

static bool in_contact(void *context)
{
    (void)context;
    return true;
}

static void get_figures(void *context, struct figures *figures)
{
    (void)context;
    figures->has_state = true;
}

static bool touch(void *context, uint64_t session, const uint8_t *proof)
{
    (void)context, (void)session, (void)proof;
    return true;
}

static uint64_t bound_ns(void *context, uint64_t session)
{
    (void)context, (void)session;
    return 0;
}

static void name_stream(void *context, struct session_binding *binding)
{
    (void)context;
    *binding = (struct session_binding){.node = 1, .boot = 1, .counter = 1};
}

static void get_status(void *context, struct node_status *status)
{
    (void)context;
    *status = (struct node_status){.alone = true, .serving = true};
}

// ---- The worker's part -------------------------------------------------------------------------

static void completed(void *context, struct zk_pending *pending)
{
    (void)context;
    zk_queue_settle(pending->client, pending);
}

static void passed(void *context, struct zk_client *client)
{
    (void)context;
    zk_conversation_pass(client);
}

static void joined(void *context, struct zk_client *client)
{
    struct harness *harness = context;

    (void)client;
    ASSERT(!harness->joined);
    harness->joined = true;
}

static void fire(void *context, struct zk_watcher *watcher, const struct zk_notification *news)
{
    (void)context;
    zk_client_notify(CONTAINER_OF(watcher, struct zk_client, watcher), news);
}

static bool follow(void *context, const struct change *change)
{
    struct harness *harness = context;

    zk_watches_match(&harness->watches, change, fire, NULL);
    return true;
}

// Fires the watches for all executed changes. This must precede any reply that shows them.
static void advance(struct harness *harness)
{
    struct view *view;

    ASSERT(view_open(harness->fixture->state, &view) == ERROR_OK);
    ASSERT(view_changes(view, harness->seen, follow, harness) == ERROR_OK);
    harness->seen = view_position(view)->zxid;
    view_close(view);
}

static void keep_going(struct harness *harness)
{
    struct live *live = atomic_load(&harness->service.live);
    enum zk_progress progress;
    struct live_view view;

    if (harness->client.phase == ZK_LOST || harness->client.phase == ZK_CLOSING)
        return;
    do {
        busy_timer_begin(&harness->timer);
        progress = zk_conversation_run(&harness->client, NULL);
        if (progress == ZK_NEEDS_VIEW) {
            ASSERT(live_acquire(live, &view) == ERROR_OK);
            progress = zk_conversation_run(&harness->client, view.view);
            if (!zk_long_read_keep(&harness->long_read, &view))
                live_release(live, &view);
        }
    } while (progress != ZK_WAITS && harness->client.phase != ZK_LOST);
}

// ---- Requests and replies ----------------------------------------------------------------------

static int32_t int_at(const uint8_t *at)
{
    struct reader reader;

    reader_init(&reader, at, 4);
    return jute_int(&reader);
}

static uint64_t long_at(const uint8_t *at)
{
    return (uint64_t)(uint32_t)int_at(at) << 32 | (uint32_t)int_at(at + 4);
}

// Returns the size of the first frame including its length prefix, or 0 if it is incomplete.
static size_t whole_frame(const uint8_t *data, size_t length)
{
    size_t announced = length >= 4 ? (size_t)(uint32_t)int_at(data) : 0;

    return length >= 4 && length - 4 >= announced ? announced + 4 : 0;
}

static void note_requests(struct harness *harness)
{
    size_t at = 0, length;

    while ((length = whole_frame(harness->said.data + at, harness->said.length - at)) > 0) {
        if (harness->greeted && harness->asked < REQUESTS_MAX && length >= 12) {
            int32_t xid = int_at(harness->said.data + at + 4);
            harness->xids[harness->asked++] = xid;
            harness->vague |= xid == ZK_XID_EVENT;
        }
        harness->greeted = true;
        at += length;
    }
    memmove(harness->said.data, harness->said.data + at, harness->said.length - at);
    harness->said.length -= at;
}

static void check_reply(struct harness *harness, const uint8_t *frame, size_t length)
{
    ASSERT(length >= REPLY_HEADER_BYTES);
    int32_t xid = int_at(frame + 4);
    uint64_t zxid = long_at(frame + 8);
    ASSERT(zxid >= harness->zxid);
    harness->zxid = zxid;
    if (xid == ZK_XID_EVENT || harness->vague)
        return;
    ASSERT(harness->answered < harness->asked);
    ASSERT(harness->xids[harness->answered++] == xid);
    bool refuses_login = int_at(frame + 16) == ZK_AUTH_FAILED && length == REPLY_HEADER_BYTES + 4 &&
                         int_at(frame + REPLY_HEADER_BYTES) == -1;
    ASSERT(int_at(frame + 16) == ZK_OK || length == REPLY_HEADER_BYTES || refuses_login);
}

// Checks and discards the output. Output to a client without a session is not checked: it is the
// reply to a four-letter command, or says that the session has expired.
static void take_replies(struct harness *harness)
{
    struct buffer *out = &harness->client.out;
    size_t at = 0, length;

    while (harness->joined && at < out->length) {
        length = whole_frame(out->data + at, out->length - at);
        ASSERT(length > 0);
        if (harness->answered_hello)
            check_reply(harness, out->data + at, length);
        harness->answered_hello = true;
        at += length;
    }
    buffer_clear(out);
}

// ---- Events on the node ------------------------------------------------------------------------

static void keep_result(void *context, const struct origin *origin, struct blob *result)
{
    struct blob **kept = context;

    (void)origin;
    ASSERT(*kept == NULL && result != NULL);
    *kept = blob_ref(result);
}

static void execute(struct harness *harness, struct submission *submission)
{
    struct fixture *fixture = harness->fixture;
    struct origin origin = {.node = 1, .boot = 1, .sequence = fixture->sequence++};
    struct blob *result = NULL;

    buffer_clear(&fixture->batch);
    batch_begin(&fixture->batch, fixture->format);
    batch_begin_part(&fixture->batch, &origin, 1);
    batch_add_command(&fixture->batch, submission->command->data, submission->command->length);
    ASSERT(execute_value(fixture, fixture->batch.data, fixture->batch.length, keep_result,
                         &result) == ERROR_OK);
    advance(harness);
    submission->complete(submission, ERROR_OK, result);
}

static void complete(struct harness *harness, enum happening how)
{
    struct fifo_link *link = fifo_pop(&harness->submitted);

    if (link == NULL)
        return;
    struct submission *submission = CONTAINER_OF(link, struct submission, link);
    if (how == REFUSED)
        submission->complete(submission, ERROR_DISK_FULL, NULL);
    else if (how == LOST)
        submission->complete(submission, ERROR_OUTCOME_UNKNOWN, NULL);
    else
        execute(harness, submission);
}

static void pass(struct harness *harness)
{
    struct read_wait *barrier = harness->barrier;

    harness->barrier = NULL;
    if (barrier != NULL)
        barrier->complete(barrier, ERROR_OK);
}

static void happen(struct harness *harness, enum happening what)
{
    if (what == PASSED)
        pass(harness);
    else if (what == CHANGED)
        run(harness->fixture, op_put("/a", "changed"));
    else if (what == DELETED)
        run(harness->fixture, op_delete("/a", -1));
    else
        complete(harness, what);
    advance(harness);
}

// ---- One conversation --------------------------------------------------------------------------

static void begin(struct harness *harness)
{
    void *fixture;

    *harness = (struct harness){.frontend.budget.limit = 1 << 30};
    ASSERT(fixture_setup(&fixture) == 0);
    harness->fixture = fixture;
    harness->fixture->format = format_served();
    harness->service.settings = (struct zookeeper_settings){.work_max = 1000,
                                                            .container_ms = 1000,
                                                            .timeout_least_ms = 4000,
                                                            .timeout_most_ms = 40000,
                                                            .request_bytes = 0xfffff,
                                                            .access_mode = &harness->access_mode};
    log_set_level(LOG_ERROR);
    ASSERT(sasl_open(&(struct sasl_settings){0}, NULL, &harness->service.settings.sasl, NULL) ==
           ERROR_OK);
    harness->service.backend = (struct backend){.context = harness,
                                                .status = get_status,
                                                .read_at_once = read_at_once,
                                                .read = read_later,
                                                .in_contact = in_contact,
                                                .figures = get_figures,
                                                .touch = touch,
                                                .bound_ns = bound_ns,
                                                .name_stream = name_stream};
    harness->service.frontend = &harness->frontend;
    atomic_store(&harness->service.live, live_new(harness->fixture->state));
    zk_watches_init(&harness->watches, WATCHES_BYTES_MAX);
    harness->ports = (struct zk_ports){.context = harness,
                                       .service = &harness->service,
                                       .watches = &harness->watches,
                                       .long_read = &harness->long_read,
                                       .timer = &harness->timer,
                                       .submit = submit,
                                       .completed = completed,
                                       .passed = passed,
                                       .joined = joined};
    harness->client.ports = &harness->ports;
    harness->client.watcher.id = 1;
    harness->client.transport.address.any.sa_family = AF_INET;
    zk_identity_init(&harness->client.identity, &harness->service.settings,
                     &harness->client.transport.address);
    run(harness->fixture, op_create("/a", "here"));
    advance(harness);
}

static void end(struct harness *harness)
{
    void *fixture = harness->fixture;

    zk_conversation_leave(&harness->client);
    zk_long_read_end(&harness->long_read, &harness->client, atomic_load(&harness->service.live));
    while (!fifo_empty(&harness->submitted))
        complete(harness, LOST);
    pass(harness);
    zk_watches_leave(&harness->watches, &harness->client.watcher);
    zk_client_deinit(&harness->client);
    sasl_close(harness->service.settings.sasl);
    zk_watches_deinit(&harness->watches);
    buffer_deinit(&harness->said);
    live_free(atomic_load(&harness->service.live));
    harness->fixture->state = NULL; // live_free has closed it
    fixture_teardown(&fixture);
}

static void say(struct harness *harness, const uint8_t *data, size_t length)
{
    buffer_append(&harness->client.in, data, length);
    buffer_append(&harness->said, data, length);
    note_requests(harness);
}

static void greet(struct harness *harness)
{
    uint8_t hello[49] = {[3] = 45, [31] = 16};

    say(harness, hello, sizeof hello);
    keep_going(harness);
    happen(harness, EXECUTED);
    take_replies(harness);
    ASSERT(harness->joined);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct harness harness;
    const uint8_t *end_of_data = data + size;

    begin(&harness);
    if (size > 0 && *data++ != 0)
        greet(&harness);
    while (data < end_of_data && harness.client.phase != ZK_LOST &&
           harness.client.phase != ZK_CLOSING) {
        size_t length = *data++, left = (size_t)(end_of_data - data);
        if (length >= SAYS_MAX) {
            happen(&harness, (length - SAYS_MAX) % HAPPENINGS);
        } else {
            length = length < left ? length : left;
            say(&harness, data, length);
            data += length;
        }
        keep_going(&harness);
        take_replies(&harness);
    }
    end(&harness);
    return 0;
}
