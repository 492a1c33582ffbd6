// SPDX-License-Identifier: Apache-2.0
// Observations of the members are valid for one ballot only. A new leader starts again, and so does
// this node after each step.
#include "server/members/voter_change.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/condition.h"
#include "base/log.h"
#include "base/memory.h"
#include "server/host/fatal.h"
#include "server/members/voter_rules.h"
#include "storage/state/members.h"

enum {
    PAUSE_MS = 200,
    RETRY_MS = 1,          // time for entries in flight to be executed
    TIMEOUT_MIN_MS = 50,   // how long the first attempt may delay writes; doubled after a failure
    TIMEOUT_MAX_MS = 6400, // two flushes of a very slow disk
    REST_TIMES = 20,       // after a failed attempt, writes run for this many times the delay
    LAG_SLOTS = 1000,      // a member that lags more is not caught up
    LOG_DELAY_MS = 10000,  // longer than it takes to see which members are caught up
};

struct voter_change {
    struct voter_change_ports ports;
    uint64_t replace_after_ns;
    struct voter_rules_watch watch;
    struct ballot ballot;        // the ballot of the observations
    struct paxos_members wanted; // the voters that the last tick wanted; empty: no change
    uint64_t wanted_ns;          // when they were first wanted
    uint16_t waits_for;          // the node that the last tick waited for; 0: none
    uint64_t log_at_ns;          // when to log that wait; UINT64_MAX: already logged
    uint64_t timeout_ms;
    uint64_t rest_until_ns;
    pthread_t thread;
    bool started;
    pthread_mutex_t lock; // protects `stopping`
    pthread_cond_t wake;
    bool stopping;
};

static bool pause_or_stop(struct voter_change *voter_change, uint64_t pause_ms)
{
    struct timespec until = condition_after(pause_ms * NS_PER_MS);
    int waited = 0;

    pthread_mutex_lock(&voter_change->lock);
    while (!voter_change->stopping && waited == 0)
        waited = pthread_cond_timedwait(&voter_change->wake, &voter_change->lock, &until);
    bool stopping = voter_change->stopping;
    pthread_mutex_unlock(&voter_change->lock);
    return stopping;
}

// ---- Input for the voter rules ------------------------------------------------------------------

static struct voter_rules_observation observation_of(const struct member_status *member,
                                                     bool cluster_full)
{
    bool works = member->reason[0] == '\0' && member->lag_slots < LAG_SLOTS;

    return (struct voter_rules_observation){.node = member->id,
                                            .caught_up = works && !member->disk_full,
                                            .suffices = works && member->disk_full && cluster_full};
}

static void observe(struct voter_change *voter_change, const struct node_status *status,
                    uint64_t now_ns)
{
    struct voter_rules_observation observations[PAXOS_NODES_MAX];

    if (ballot_compare(status->ballot, voter_change->ballot) != 0)
        voter_change->watch = (struct voter_rules_watch){0};
    voter_change->ballot = status->ballot;
    for (size_t i = 0; i < status->member_count; i++)
        observations[i] = observation_of(&status->members[i], status->cluster_full);
    voter_rules_observe(&voter_change->watch, observations, status->member_count, now_ns);
}

static void read_state(struct voter_change *voter_change, struct members *members,
                       struct state_position *position)
{
    struct live_view live;
    enum error error = live_acquire(voter_change->ports.live, &live);

    if (error == ERROR_OK) {
        *position = *view_position(live.view);
        error = view_members(live.view, members);
        live_release(voter_change->ports.live, &live);
    }
    if (error != ERROR_OK)
        fatal_exit("the members could not be read from the database", error);
}

// Computes the next step from the current state, and sets `position` to that state's position.
static void decide(struct voter_change *voter_change, struct voter_rules_step *step,
                   struct state_position *position)
{
    struct voter_rules_view view = {.replace_after_ns = voter_change->replace_after_ns};
    struct members members;

    read_state(voter_change, &members, position);
    voter_rules_compare(&voter_change->watch, &members, &view);
    voter_rules_decide(&view, step);
}

// ---- Steps --------------------------------------------------------------------------------------

static void list(const struct paxos_members *members, char text[PAXOS_VOTERS_MAX * 6 + 1])
{
    int length = 0;

    for (size_t i = 0; i < members->count; i++)
        length += snprintf(text + length, 7, i == 0 ? "%u" : ",%u", (unsigned)members->node[i]);
}

static void log_change(const struct paxos_members *before, const struct paxos_members *next)
{
    char from[PAXOS_VOTERS_MAX * 6 + 1] = "", to[PAXOS_VOTERS_MAX * 6 + 1] = "";

    list(before, from);
    list(next, to);
    log_write(LOG_INFO, "voters changed", "before=%s now=%s epoch=%" PRIu64, from, to,
              before->epoch + 1);
}

static bool try_change(struct voter_change *voter_change, const struct voter_rules_step *step,
                       const struct state_position *position)
{
    const struct paxos_change change = {.members = step->next, .slot = position->applied};

    if (!voter_change->ports.change(voter_change->ports.context, &change))
        return false;
    log_change(&position->members, &step->next);
    voter_change->watch = (struct voter_rules_watch){0};
    voter_change->timeout_ms = TIMEOUT_MIN_MS;
    return true;
}

// A member that has just died still counts as caught up. So a majority of the next voters must have
// been heard from since the step was first wanted: a request to remove one voter may arrive just
// after another has died.
static bool is_confirmed(struct voter_change *voter_change, const struct voter_rules_step *step,
                         const struct node_status *status, uint64_t now_ns)
{
    const struct paxos_members *next = &step->next;
    struct paxos_members *wanted = &voter_change->wanted;
    size_t heard = 0;

    if (next->count != wanted->count || memcmp(next->node, wanted->node, sizeof next->node) != 0) {
        *wanted = *next;
        voter_change->wanted_ns = now_ns;
    }
    for (size_t i = 0; i < status->member_count; i++)
        heard += paxos_members_contain(next, status->members[i].id) &&
                 status->members[i].heard_ns > voter_change->wanted_ns;
    return 2 * heard > next->count;
}

// Retries the change until it is accepted or times out. Each refused attempt holds back writes
// briefly. If the timeout is too short for the entries in flight, writes run for a long time before
// the next attempt, which has twice the timeout.
static void apply_change(struct voter_change *voter_change, struct voter_rules_step *step,
                         struct state_position *position, uint64_t wait_us, uint64_t now_ns)
{
    uint64_t timeout_ns = voter_change->timeout_ms * NS_PER_MS + wait_us * 1000;
    uint64_t until_ns = clock_monotonic_ns() + timeout_ns;

    while (step->verdict == VOTER_RULES_CHANGES && !try_change(voter_change, step, position)) {
        if (pause_or_stop(voter_change, RETRY_MS))
            return;
        if (clock_monotonic_ns() >= until_ns) {
            voter_change->rest_until_ns = now_ns + REST_TIMES * timeout_ns;
            if (voter_change->timeout_ms < TIMEOUT_MAX_MS)
                voter_change->timeout_ms *= 2;
            return;
        }
        decide(voter_change, step, position);
    }
}

// Logs once for each node that a change of voters waits for, and only after LOG_DELAY_MS: a new
// leader needs a few seconds to see which nodes are caught up. There is no test, because only the
// log shows it.
static void note_waiting(struct voter_change *voter_change, const struct voter_rules_step *step,
                         uint64_t now_ns)
{
    uint16_t node = step->verdict == VOTER_RULES_WAITS ? step->node : 0;
    char quoted[LOG_QUOTED_MAX];

    if (node != voter_change->waits_for)
        voter_change->log_at_ns = now_ns + LOG_DELAY_MS * NS_PER_MS;
    voter_change->waits_for = node;
    if (node == 0 || now_ns < voter_change->log_at_ns)
        return;
    log_write(LOG_INFO, "voters cannot change yet", "reason=%s", log_quote(quoted, step->reason));
    voter_change->log_at_ns = UINT64_MAX;
}

void voter_change_tick(struct voter_change *voter_change, uint64_t now_ns)
{
    struct state_position position;
    struct node_status status;
    struct voter_rules_step step;

    if (!voter_change->ports.leads(voter_change->ports.context)) {
        voter_change->watch = (struct voter_rules_watch){0};
        voter_change->waits_for = 0;
        return;
    }
    voter_change->ports.status(voter_change->ports.context, &status);
    observe(voter_change, &status, now_ns);
    if (now_ns < voter_change->rest_until_ns)
        return;
    decide(voter_change, &step, &position);
    note_waiting(voter_change, &step, now_ns);
    if (step.verdict == VOTER_RULES_DISMISSES)
        voter_change->ports.dismiss(voter_change->ports.context, step.node);
    if (is_confirmed(voter_change, &step, &status, now_ns))
        apply_change(voter_change, &step, &position, status.wait_us, now_ns);
}

// ---- Start and stop -----------------------------------------------------------------------------

struct voter_change *voter_change_new(const struct voter_change_ports *ports,
                                      uint64_t replace_after_ms)
{
    struct voter_change *voter_change = memory_zalloc(sizeof *voter_change);

    voter_change->ports = *ports;
    voter_change->replace_after_ns = replace_after_ms * NS_PER_MS;
    voter_change->timeout_ms = TIMEOUT_MIN_MS;
    pthread_mutex_init(&voter_change->lock, NULL);
    condition_init(&voter_change->wake);
    return voter_change;
}

static void *run(void *argument)
{
    struct voter_change *voter_change = argument;

    pthread_setname_np(pthread_self(), "voters");
    while (!pause_or_stop(voter_change, PAUSE_MS))
        voter_change_tick(voter_change, clock_monotonic_ns());
    return NULL;
}

void voter_change_start(struct voter_change *voter_change)
{
    int failed = pthread_create(&voter_change->thread, NULL, run, voter_change);

    ASSERT(failed == 0);
    voter_change->started = true;
}

void voter_change_stop(struct voter_change *voter_change)
{
    if (voter_change == NULL || !voter_change->started)
        return;
    pthread_mutex_lock(&voter_change->lock);
    voter_change->stopping = true;
    pthread_cond_signal(&voter_change->wake);
    pthread_mutex_unlock(&voter_change->lock);
    pthread_join(voter_change->thread, NULL);
    voter_change->started = false;
}

void voter_change_free(struct voter_change *voter_change)
{
    if (voter_change == NULL)
        return;
    ASSERT(!voter_change->started);
    pthread_cond_destroy(&voter_change->wake);
    pthread_mutex_destroy(&voter_change->lock);
    free(voter_change);
}
