// SPDX-License-Identifier: Apache-2.0
// Connects the API to a node as server/node/node_backend.c does, as far as watches and locks need
// it. The disconnect of a lock client is proposed only once. If that fails, its entry expires by
// its timeout.
#include "tests/sim/node/notifier.h"

#include <stdlib.h>

#include "api/wire/event_id.h"
#include "api/request.h"
#include "api/watching/shared_reading.h"
#include "base/assert.h"
#include "base/memory.h"
#include "tests/sim/node/node_sessions.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/clients/watcher.h"

enum { BARRIER_MIN_MS = 2000 };

#define COMMAND_TIMEOUT_NS (2 * SECOND_NS) // timeout of a command

struct notifier {
    struct service service;
    struct frontend frontend;
    struct shared_reading shared_reading;
    struct busy_timer timer;
    uint64_t round;  // number of the valid event
    uint64_t due_ns; // time of that event
    bool scheduled;  // that event has work to do, and is not just a timer
};

// ---- The backend --------------------------------------------------------------------------------

static bool read_at_once(void *context)
{
    const struct node *node = context;

    return node->world->swarm.nodes == 1 && node->status.serving;
}

static bool in_contact(void *context)
{
    const struct node *node = context;

    return node->status.leader != 0;
}

static uint64_t staleness_ms(void *context)
{
    (void)context;
    return 0; // simulated nodes exchange no reports
}

struct barrier {
    struct read_wait read;
    struct read_wait *wait;
};

static void passed(struct read_wait *read, enum error error)
{
    struct barrier *barrier = CONTAINER_OF(read, struct barrier, read);

    barrier->wait->complete(barrier->wait, error);
    free(barrier);
}

static void read_later(void *context, struct read_wait *wait)
{
    struct node *node = context;
    uint64_t left_ns = wait->deadline_ns - node->world->now_ns;

    ASSERT(wait->barrier);
    if (wait->renew != 0) {
        wait->deadline_ns = node_time(node).monotonic_ns + left_ns;
        node_sessions_renew(node, wait);
        return;
    }
    struct barrier *barrier = memory_zalloc(sizeof *barrier);
    barrier->wait = wait;
    barrier->read.deadline_ns = node_time(node).monotonic_ns + left_ns;
    barrier->read.complete = passed;
    replica_read(node->replica, &barrier->read);
    node_wake(node);
}

void notifier_submit(struct node *node, struct submission *submission)
{
    submission->received_ns = node_time(node).monotonic_ns;
    submission->deadline_ns = submission->received_ns + COMMAND_TIMEOUT_NS;
    oracle_proposed(node->world, submission->command);
    replica_submit(node->replica, submission);
    node_wake(node);
}

static void submit(void *context, struct submission *submission)
{
    notifier_submit(context, submission);
}

static bool touch(void *context, uint64_t session, const uint8_t *proof)
{
    return node_sessions_touch(context, session, proof);
}

static void departed(struct submission *submission, enum error error, struct blob *result)
{
    (void)error;
    blob_unref(result);
    blob_unref(submission->command);
    free(submission);
}

static void depart(void *context, uint64_t session, const struct session_binding *binding,
                   uint32_t grace_ms)
{
    struct submission *submission = memory_zalloc(sizeof *submission);
    const struct command command = {.op_count = 1};
    const struct op op = {.type = OP_SESSION_UNBIND_CLOSE,
                          .session = {.id = session, .binding = *binding}};
    struct buffer encoded = {0};

    ASSERT(grace_ms == 0);
    command_encode_begin(&encoded, &command);
    command_encode_op(&encoded, &op);
    submission->command = blob_copy(encoded.data, encoded.length);
    submission->complete = departed;
    buffer_deinit(&encoded);
    notifier_submit(context, submission);
}

// ---- The client's connection, which is always alive ---------------------------------------------

static void set_ack_timeout(struct request *request, uint32_t milliseconds)
{
    (void)request;
    (void)milliseconds;
}

static bool is_acknowledged(struct request *request, uint32_t milliseconds)
{
    (void)request;
    (void)milliseconds;
    return true;
}

static bool has_room(struct request *request)
{
    (void)request;
    return true;
}

// ---- Rounds -------------------------------------------------------------------------------------

static void schedule(struct node *node, uint64_t delay_ns)
{
    struct notifier *notifier = node->notifier;

    notifier->round++;
    notifier->due_ns = node->world->now_ns + delay_ns;
    world_schedule(
        node->world, delay_ns,
        (struct event){
            .kind = EVENT_NOTIFY, .node = node->index, .run = node->run, .a = notifier->round});
}

void notifier_wake(struct node *node)
{
    if (node->notifier->scheduled)
        return;
    node->notifier->scheduled = true;
    schedule(node, choose_delay(choices_of(node->world), node->world->swarm.notify_ns));
}

bool notifier_busy(const struct node *node)
{
    return node->notifier->scheduled;
}

void notifier_changed(struct node *node)
{
    struct live_view live;

    ASSERT(live_acquire(node->live, &live) == ERROR_OK);
    uint64_t zxid = view_position(live.view)->zxid;
    live_release(node->live, &live);
    hub_changed(node->notifier->frontend.hub, zxid);
    hub_session_changed(node->notifier->frontend.hub, 0);
    notifier_wake(node);
}

void notifier_on_run(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];

    if (event->a != node->notifier->round)
        return;
    node->notifier->scheduled = false;
    int timeout_ms = hub_round(node->notifier->frontend.hub);
    if (timeout_ms >= 0 && !node->notifier->scheduled)
        schedule(node, (uint64_t)timeout_ms * MILLISECOND_NS);
}

// ---- Start and stop -----------------------------------------------------------------------------

// Returns the timeout of a read barrier: that of the clients during healing, without their extra
// time for strain. In a slow cluster, a barrier takes longer than the shortest client timeouts.
static uint64_t barrier_ms(const struct world *world)
{
    uint64_t patience_ms = world->swarm.request_timeout_ns / MILLISECOND_NS;

    return patience_ms < BARRIER_MIN_MS ? BARRIER_MIN_MS : patience_ms;
}

void notifier_start(struct node *node)
{
    struct notifier *notifier = memory_zalloc(sizeof *notifier);
    struct live_view live;

    node->notifier = notifier;
    ASSERT(live_acquire(node->live, &live) == ERROR_OK);
    notifier->frontend.hub = hub_start(&notifier->timer);
    hub_open(notifier->frontend.hub, node->live, view_position(live.view)->zxid);
    live_release(node->live, &live);
    service_open(&notifier->service, node->live, event_id_tag(node->identity.cluster));
    notifier->service.frontend = &notifier->frontend;
    notifier->frontend.budget.limit = UINT64_MAX;
    notifier->service.limits.wait_default_ms = barrier_ms(node->world);
    notifier->service.backend = (struct backend){.context = node,
                                                 .read_at_once = read_at_once,
                                                 .read = read_later,
                                                 .in_contact = in_contact,
                                                 .staleness_ms = staleness_ms,
                                                 .submit = submit,
                                                 .touch = touch,
                                                 .depart = depart};
}

const struct carrier notifier_carrier = {
    .set_ack_timeout = set_ack_timeout, .is_acknowledged = is_acknowledged, .has_room = has_room};

void notifier_stop(struct node *node)
{
    hub_stop(node->notifier->frontend.hub);
    free(node->notifier);
    node->notifier = NULL;
}

struct shared_reading *notifier_shared_reading(struct node *node)
{
    return &node->notifier->shared_reading;
}

struct service *notifier_service(struct node *node)
{
    return &node->notifier->service;
}
