// SPDX-License-Identifier: Apache-2.0
// A node's running time is its clock minus its pauses. Each pause still counts for up to one step
// of the session clock, because a tick cannot detect a shorter delay.
#include "tests/sim/node/node_sessions.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/map.h"
#include "base/memory.h"
#include "server/replication/forward.h"
#include "server/sessions/session_clock.h"
#include "server/sessions/session_expiry.h"
#include "server/sessions/touch_frame.h"
#include "storage/view/sessions.h"
#include "tests/sim/network.h"
#include "tests/sim/checks/oracle.h"

// As in server/node/node.c, a leader's session clock stops if no quorum has followed it for the
// longer of these two times.
enum { CONTACT_HEARTBEATS = 10, CONTACT_LEAST_MS = 1000 };

// When the node last heard from a session, in running time.
struct heard {
    uint64_t at_ns;
    bool ended; // its expiry was proposed; later requests wait for the outcome
};

struct node_sessions {
    struct session_expiry *expiry;
    struct heard_time time; // stays zero, so no time is discounted
    struct map heard;       // session id -> struct heard
    uint64_t paused_ns;     // time on the node's clock that is not running time
    struct ballot led;      // the last ballot in which the node was seen to lead
    uint64_t leads_ns;      // running time at which it began to lead in that ballot
};

static uint64_t running_ns(const struct node *node)
{
    return node_time(node).monotonic_ns - node->node_sessions->paused_ns;
}

void node_sessions_pause(struct node *node, uint64_t real_ns)
{
    uint64_t local_ns = node_local_span_ns(node, real_ns);

    if (local_ns > SESSION_STEP_NS)
        node->node_sessions->paused_ns += local_ns - SESSION_STEP_NS;
}

void node_sessions_resume(struct node *node, uint64_t real_ns)
{
    uint64_t local_ns = node_local_span_ns(node, real_ns);
    uint64_t *paused_ns = &node->node_sessions->paused_ns;

    *paused_ns -= local_ns < *paused_ns ? local_ns : *paused_ns;
}

// ---- The record of session activity -------------------------------------------------------------

static struct heard *heard_of(struct node *node, uint64_t session)
{
    struct heard *heard = map_get(&node->node_sessions->heard, session);

    if (heard == NULL) {
        heard = memory_zalloc(sizeof *heard);
        map_put(&node->node_sessions->heard, session, heard);
    }
    return heard;
}

static void forget(struct node_sessions *node_sessions)
{
    void *value;
    uint64_t id;

    for (size_t at = 0; map_next(&node_sessions->heard, &at, &id, &value);)
        free(value);
    map_deinit(&node_sessions->heard);
    node_sessions->heard = (struct map){0};
}

// Resets the record when the node begins to lead, because a new leader must give every session its
// full timeout.
static void follow(struct node *node)
{
    struct node_sessions *node_sessions = node->node_sessions;
    struct paxos_status status;

    status = *replica_status(node->replica);
    if (status.role != PAXOS_LEADER || ballot_compare(status.ballot, node_sessions->led) == 0)
        return;
    forget(node_sessions);
    node_sessions->led = status.ballot;
    node_sessions->leads_ns = running_ns(node);
}

// Records activity of a session, if this node leads.
static void hear(struct node *node, uint64_t session)
{
    follow(node);
    if (node->status.role == PAXOS_LEADER && session != 0)
        heard_of(node, session)->at_ns = running_ns(node);
}

static enum error session_of(struct node *node, uint64_t id, struct session_info *info)
{
    struct view *view;

    ASSERT(view_open(node->state, &view) == ERROR_OK);
    enum error error = view_session(view, id, info);
    view_close(view);
    return error;
}

// Fails the run if the node has heard from the session within its timeout.
static void check_silence(struct node *node, uint64_t id)
{
    uint64_t now_ns = running_ns(node);
    struct session_info info;

    follow(node);
    struct heard *heard = heard_of(node, id);
    uint64_t since_ns = node->node_sessions->leads_ns;
    bool again = heard->ended;
    if (heard->at_ns > since_ns)
        since_ns = heard->at_ns;
    heard->ended = true;
    if (!again && session_of(node, id, &info) == ERROR_OK &&
        now_ns - since_ns < (uint64_t)info.timeout_ms * MILLISECOND_NS)
        world_fail(node->world, SIM_CORRECTNESS, "silence",
                   "node %u ends session %" PRIu64
                   " with a timeout of %u ms, but heard from it %" PRIu64 " ms ago",
                   node->id, id, info.timeout_ms, (now_ns - since_ns) / MILLISECOND_NS);
}

bool node_sessions_was_silent(const struct world *world, uint64_t session)
{
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        const struct node_sessions *node_sessions = world->nodes[i].node_sessions;
        const struct heard *heard =
            node_sessions != NULL ? map_get(&node_sessions->heard, session) : NULL;
        if (heard != NULL && heard->ended)
            return true;
    }
    return false;
}

// ---- Ports --------------------------------------------------------------------------------------

static void port_look(void *context, struct paxos_status *status)
{
    struct node *node = context;

    *status = *replica_status(node->replica);
}

static void port_send(void *context, uint16_t to, const void *data, size_t length)
{
    struct node *node = context;

    if (!node->dying && !node->silent)
        network_send(node->world, node->id, to, PEER_HEARTBEAT, data, length);
}

static void port_submit(void *context, struct submission *submission)
{
    struct node *node = context;
    struct command command;
    struct op op;

    ASSERT(command_decode(submission->command->data, submission->command->length, &command) ==
           ERROR_OK);
    command_next_op(&command, &op);
    ASSERT(op.type == OP_SESSION_EXPIRE);
    check_silence(node, op.session.id);
    world_log(node->world, node, "session %" PRIu64 " was silent", op.session.id);
    world_count(node->world, COUNT_SILENT);
    oracle_proposed(node->world, submission->command);
    replica_submit(node->replica, submission);
}

static void port_barrier(void *context, struct read_wait *read)
{
    struct node *node = context;

    replica_read(node->replica, read);
}

static void port_wake(void *context)
{
    struct node *node = context;

    if (!node->dying)
        node_wake(node);
}

static void port_expired(void *context, const struct session_info *session, uint32_t ephemerals,
                         uint64_t zxid)
{
    struct node *node = context;

    world_log(node->world, node, "session %" PRIu64 " has expired at %" PRIu64 " with %u znodes",
              session->id, zxid, ephemerals);
    world_count(node->world, COUNT_EXPIRIES_REPORTED);
}

// ---- Start and stop -----------------------------------------------------------------------------

static void require(enum error error)
{
    ASSERT(error == ERROR_OK);
}

void node_sessions_start(struct node *node)
{
    uint64_t silence_ms = node->world->swarm.heartbeat_us * CONTACT_HEARTBEATS / 1000;
    struct session_expiry_settings settings = {
        .contact_ns =
            (silence_ms > CONTACT_LEAST_MS ? silence_ms : CONTACT_LEAST_MS) * MILLISECOND_NS};
    struct session_expiry_ports ports = {.context = node,
                                         .get_status = port_look,
                                         .send = port_send,
                                         .submit = port_submit,
                                         .barrier = port_barrier,
                                         .wake = port_wake,
                                         .expired = port_expired};

    node->node_sessions = memory_zalloc(sizeof *node->node_sessions);
    settings.heard = &node->node_sessions->time;
    node->node_sessions->expiry = session_expiry_new(&settings, &ports);
    require(session_expiry_load(node->node_sessions->expiry, node->live));
}

void node_sessions_stop(struct node *node)
{
    session_expiry_free(node->node_sessions->expiry);
    forget(node->node_sessions);
    free(node->node_sessions);
    node->node_sessions = NULL;
}

// ---- Events -------------------------------------------------------------------------------------

void node_sessions_changed(struct node *node)
{
    if (state_changed_sessions(node->state) > 0)
        require(session_expiry_changed(node->node_sessions->expiry, node->live, node->state));
}

void node_sessions_installed(struct node *node)
{
    require(session_expiry_load(node->node_sessions->expiry, node->live));
}

bool node_sessions_has(struct node *node, uint64_t session)
{
    struct session_info info;

    return session_of(node, session, &info) == ERROR_OK;
}

bool node_sessions_touch(struct node *node, uint64_t session, const uint8_t *proof)
{
    hear(node, session);
    return session_expiry_touch(node->node_sessions->expiry, session, proof);
}

void node_sessions_renew(struct node *node, struct read_wait *wait)
{
    hear(node, wait->renew);
    session_expiry_renew(node->node_sessions->expiry, wait);
}

void node_sessions_receive(struct node *node, uint16_t from, const void *data, size_t length)
{
    uint64_t ids[TOUCH_IDS_MAX];
    struct touch_frame frame;

    if (touch_frame_decode(data, length, &frame, ids) == ERROR_OK && frame.kind == FRAME_TOUCH) {
        world_count(node->world, COUNT_TOUCH_FRAMES);
        for (uint32_t i = 0; i < frame.count; i++)
            hear(node, ids[i]);
    }
    session_expiry_receive(node->node_sessions->expiry, from, data, length);
    node_stepped(node);
    node_wake(node);
}

void node_sessions_drain(struct node *node)
{
    session_expiry_drain(node->node_sessions->expiry);
}

void node_sessions_run(struct node *node)
{
    follow(node);
    session_expiry_run(node->node_sessions->expiry, node_time(node).monotonic_ns);
}

// The session clock advances in a separate event, so that messages that have already arrived are
// handled first. Session expiry notices here that the node has become leader.
void node_sessions_tick(struct node *node)
{
    follow(node);
    session_expiry_tick(node->node_sessions->expiry, node_time(node).monotonic_ns);
    node_sessions_run(node); // as in the daemon, before any frame arrives
    world_schedule(node->world, 0,
                   (struct event){.kind = EVENT_AFTER_TICK, .node = node->index, .run = node->run});
}

void node_sessions_on_after_tick(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];
    uint64_t now_ns = node_time(node).monotonic_ns;

    session_expiry_advance(node->node_sessions->expiry, now_ns, now_ns);
    node_stepped(node);
    node_wake(node);
}
