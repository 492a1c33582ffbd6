// SPDX-License-Identifier: Apache-2.0
// Ports, one line each.
#include "server/sessions/sessions.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "server/sessions/departures.h"
#include "server/fatal.h"
#include "server/sessions/heard_time.h"
#include "server/sessions/reaper.h"
#include "server/sessions/session_keeper.h"

// What another node has said of itself.
struct other_node {
    uint16_t node;
    uint64_t heard_ns; // when; 0: never
    uint64_t busy_ns;  // since when it has said each time that it is busy; 0: it is not
};

struct sessions {
    struct core_loop *loop;
    struct live *live;
    struct counter *expirations;
    uint16_t node;
    uint64_t boot;
    atomic_uint_fast64_t streams; // so far
    struct session_keeper *keeper;
    struct reaper *reaper;
    struct departures *departures;
    struct heard_time heard;
    struct busy_word busy;
    struct other_node others[PAXOS_NODES_MAX];
    uint64_t contact_ns;
};

// ---- Ports of the keeper and the reaper ----------------------------------------------------------

static void look(void *context, struct paxos_status *status)
{
    struct sessions *sessions = context;

    core_loop_look(sessions->loop, status);
}

static void send_frame(void *context, uint16_t to, const void *data, size_t length)
{
    struct sessions *sessions = context;

    core_loop_send(sessions->loop, to, PEER_HEARTBEAT, data, length);
}

static void submit(void *context, struct submission *submission)
{
    struct sessions *sessions = context;

    core_loop_submit(sessions->loop, submission);
}

static void barrier(void *context, struct read_wait *read)
{
    struct sessions *sessions = context;

    core_loop_read(sessions->loop, read);
}

static void wake(void *context)
{
    struct sessions *sessions = context;

    core_loop_wake(sessions->loop);
}

static void expired(void *context)
{
    struct sessions *sessions = context;

    counter_add(sessions->expirations, 1);
}

static bool leads(void *context)
{
    struct sessions *sessions = context;

    return core_loop_serving(sessions->loop);
}

// ---- Life ----------------------------------------------------------------------------------------

static void require(enum error error)
{
    if (error != ERROR_OK)
        fatal_exit("the sessions could not be read", error);
}

struct sessions *sessions_start(struct core_loop *loop, struct live *live,
                                const struct sessions_settings *settings)
{
    struct sessions *sessions = memory_zalloc(sizeof *sessions);
    struct session_keeper_settings keeper = {.contact_ns = settings->contact_ns,
                                             .heard = &sessions->heard};
    struct session_keeper_ports ports = {.context = sessions,
                                         .look = look,
                                         .send = send_frame,
                                         .submit = submit,
                                         .barrier = barrier,
                                         .wake = wake,
                                         .expired = expired};
    struct reaper_ports reaper = {
        .context = sessions, .live = live, .leads = leads, .submit = submit};
    struct departures_ports departures = {.context = sessions, .submit = submit, .wake = wake};

    sessions->loop = loop;
    sessions->live = live;
    sessions->expirations = settings->expirations;
    sessions->node = settings->node;
    sessions->boot = settings->boot;
    sessions->contact_ns = settings->contact_ns;
    sessions->departures = departures_new(&departures, &sessions->heard);
    sessions->keeper = session_keeper_new(&keeper, &ports);
    require(session_keeper_load(sessions->keeper, live));
    sessions->reaper = reaper_start(&reaper);
    return sessions;
}

void sessions_drain(struct sessions *sessions)
{
    if (sessions == NULL)
        return;
    reaper_stop(sessions->reaper);
    session_keeper_drain(sessions->keeper);
    departures_drain(sessions->departures);
}

void sessions_retire(struct sessions *sessions)
{
    session_keeper_retire(sessions->keeper);
}

void sessions_free(struct sessions *sessions)
{
    if (sessions == NULL)
        return;
    reaper_free(sessions->reaper);
    session_keeper_free(sessions->keeper);
    departures_free(sessions->departures);
    free(sessions);
}

// ---- Events --------------------------------------------------------------------------------------

void sessions_changed(struct sessions *sessions, const struct state *state)
{
    require(session_keeper_changed(sessions->keeper, sessions->live, state));
}

void sessions_installed(struct sessions *sessions)
{
    require(session_keeper_load(sessions->keeper, sessions->live));
}

void sessions_tick(struct sessions *sessions)
{
    session_keeper_tick(sessions->keeper, clock_monotonic_ns());
}

// One that has left gives its place to a node that is new.
static struct other_node *find_other(struct sessions *sessions, uint16_t node)
{
    struct other_node *oldest = sessions->others;

    for (size_t i = 0; i < PAXOS_NODES_MAX; i++) {
        struct other_node *other = &sessions->others[i];
        if (other->node == node)
            return other;
        oldest = other->heard_ns < oldest->heard_ns ? other : oldest;
    }
    *oldest = (struct other_node){.node = node};
    return oldest;
}

void sessions_hear_of(struct sessions *sessions, uint16_t node, bool busy)
{
    struct other_node *other = find_other(sessions, node);

    other->heard_ns = clock_monotonic_ns();
    if (!busy || other->busy_ns == 0)
        other->busy_ns = busy ? other->heard_ns : 0;
}

// What a node said that is silent now counts for as long as the leader would believe a quorum.
static uint64_t turn_elsewhere_ns(const struct sessions *sessions, uint64_t now_ns)
{
    uint64_t longest_ns = 0;

    for (size_t i = 0; i < PAXOS_NODES_MAX; i++) {
        const struct other_node *other = &sessions->others[i];
        if (other->busy_ns == 0 || now_ns > other->heard_ns + sessions->contact_ns)
            continue;
        uint64_t turn_ns = busy_word_turn_ns(now_ns - other->busy_ns);
        longest_ns = turn_ns > longest_ns ? turn_ns : longest_ns;
    }
    return longest_ns;
}

void sessions_after_tick(struct sessions *sessions, uint64_t turn_ns)
{
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t here_ns = heard_time_is_busy(turn_ns) ? turn_ns : 0;
    uint64_t elsewhere_ns = turn_elsewhere_ns(sessions, now_ns);

    heard_time_look(&sessions->heard, now_ns, here_ns > elsewhere_ns ? here_ns : elsewhere_ns);
    session_keeper_advance(sessions->keeper, heard_time_passed_ns(&sessions->heard), now_ns);
}

bool sessions_report_busy(struct sessions *sessions, uint64_t turn_ns)
{
    return busy_word_say(&sessions->busy, clock_monotonic_ns(), turn_ns);
}

void sessions_turn(struct sessions *sessions)
{
    uint64_t now_ns = clock_monotonic_ns();

    session_keeper_turn(sessions->keeper, now_ns);
    departures_turn(sessions->departures, now_ns);
}

// An answer leaves with the next turn.
void sessions_receive(struct sessions *sessions, uint16_t from, const void *data, size_t length)
{
    session_keeper_receive(sessions->keeper, from, data, length);
    core_loop_wake(sessions->loop);
}

bool sessions_touch(struct sessions *sessions, uint64_t id, const uint8_t *proof)
{
    return session_keeper_touch(sessions->keeper, id, proof);
}

void sessions_renew(struct sessions *sessions, struct read_wait *wait)
{
    session_keeper_renew(sessions->keeper, wait);
}

void sessions_name_stream(struct sessions *sessions, struct session_binding *binding)
{
    binding->node = sessions->node;
    binding->boot = sessions->boot;
    binding->counter = atomic_fetch_add(&sessions->streams, 1) + 1;
}

void sessions_depart(struct sessions *sessions, uint64_t id, const struct session_binding *binding,
                     uint32_t grace_ms)
{
    departures_add(sessions->departures, id, binding, grace_ms);
}
