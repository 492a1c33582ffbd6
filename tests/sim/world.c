// SPDX-License-Identifier: Apache-2.0
// The event loop of a simulated cluster, the phases of a run, and the report of a failure.
#include "tests/sim/world.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/memory.h"
#include "tests/sim/trigger.h"
#include "tests/sim/node/node_sessions.h"
#include "tests/sim/distance.h"
#include "tests/sim/epochs.h"
#include "tests/sim/faults.h"
#include "tests/sim/network.h"
#include "tests/sim/node/notifier.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/voter_changes.h"
#include "tests/sim/uplink.h"
#include "tests/sim/clients/lock_client.h"
#include "tests/sim/clients/watcher.h"
#include "tests/sim/clients/workload.h"

#define CONVERGE_NS  (60 * SECOND_NS)      // time limit for converging after the faults
#define LOOK_NS      (20 * MILLISECOND_NS) // interval between checks for convergence
#define CAUGHT_UP_NS SECOND_NS             // lag that counts as caught up, on idle links

enum {
    REGISTERS_EVERY = 8,     // check registers in one seed of so many: the search is slow
    INSTANT_EVENTS = 100000, // more events at one instant mean that time is stuck
    SECOND_EVENTS = 1000000, // more events in one second mean an endless loop
};

struct world *world_current;

static const char *const event_names[EVENT_COUNT] = {
#define EVENT_NAME(NAME, name, handler) #name,
    SIM_EVENTS(EVENT_NAME)
#undef EVENT_NAME
};

static void (*const event_handlers[EVENT_COUNT])(struct world *world, struct event *event) = {
#define EVENT_HANDLER(NAME, name, handler) handler,
    SIM_EVENTS(EVENT_HANDLER)
#undef EVENT_HANDLER
};

const char *sim_mode_name(enum sim_mode mode)
{
    static const char *const names[MODE_COUNT] = {
#define MODE_NAME(NAME, name) #name,
        SIM_MODES(MODE_NAME)
#undef MODE_NAME
    };

    return names[mode];
}

const char *trigger_name(enum trigger_action action)
{
    static const char *const names[TRIGGER_COUNT] = {
#define TRIGGER_NAME(NAME, name) #name,
        SIM_TRIGGERS(TRIGGER_NAME)
#undef TRIGGER_NAME
    };

    return names[action];
}

// ---- Failure and log ---------------------------------------------------------------------------

void world_end(struct world *world)
{
    if (world->made != NULL)
        world->made(&world->choices);
}

void world_fail(struct world *world, enum sim_exit status, const char *oracle, const char *format,
                ...)
{
    va_list arguments;

    printf("FAIL mode=%s seed=%" PRIu64 " nodes=%zu oracle=%s time_ms=%" PRIu64 " reason=\"",
           sim_mode_name(world->mode), world->seed, world->swarm.nodes, oracle,
           world->now_ns / MILLISECOND_NS);
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    printf("\" replay=\"%s\"\n", world->replay);
    fflush(stdout);
    world_end(world);
    exit((int)status);
}

void world_replay_command(const struct world_options *options, char *into, size_t size)
{
    char nodes[32] = "";

    if (options->nodes != 0)
        snprintf(nodes, sizeof nodes, " --nodes %zu", options->nodes);
    snprintf(into, size, "tests/sim/sim --mode %s --seed %" PRIu64 "%s%s%s%s%s --log full",
             sim_mode_name(options->mode), options->seed, nodes, options->strain ? " --strain" : "",
             options->members ? " --members" : "", options->locks ? " --locks" : "",
             options->distant ? " --distant" : "");
}

void world_log(struct world *world, const struct node *node, const char *format, ...)
{
    va_list arguments;

    if (!world->log)
        return;
    printf("%10.3f ms  ", (double)world->now_ns / 1e6);
    if (node != NULL)
        printf("n%u.%u  ", node->id, node->run);
    else
        printf("-     ");
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

void world_note(struct world *world, const void *data, size_t length)
{
    world->digest = hash64(data, length, world->digest);
}

void world_count(struct world *world, enum sim_counter counter)
{
    world->counters[counter]++;
}

// After the faults, an abandoned entry may block a lock. It expires only if one node leads for
// LOCK_ENTRY_WAITING_MS, so no delay may be long enough to depose a leader (paxos/health.c).
uint64_t world_work_ns(struct world *world, uint64_t mean_ns)
{
    enum { HEARTBEATS = 8 };
    uint64_t longest_ns = HEARTBEATS * world->swarm.heartbeat_us * MICROSECOND_NS;
    uint64_t delay_ns = choose_delay(&world->choices, mean_ns);
    bool is_limited = world->healing && world->swarm.lock_clients > 0;

    return is_limited && delay_ns > longest_ns ? longest_ns : delay_ns;
}

// ---- The queue: a binary heap ------------------------------------------------------------------

static bool before(const struct event *a, const struct event *b)
{
    return a->at_ns != b->at_ns ? a->at_ns < b->at_ns : a->order < b->order;
}

static void push(struct event_queue *queue, struct event event)
{
    if (queue->count == queue->capacity) {
        queue->capacity = queue->capacity * 2 + 256;
        queue->heap = memory_realloc(queue->heap, queue->capacity * sizeof *queue->heap);
    }
    size_t at = queue->count++;
    while (at > 0 && before(&event, &queue->heap[(at - 1) / 2])) {
        queue->heap[at] = queue->heap[(at - 1) / 2];
        at = (at - 1) / 2;
    }
    queue->heap[at] = event;
}

static struct event pop(struct event_queue *queue)
{
    struct event first = queue->heap[0];
    struct event last = queue->heap[--queue->count];
    size_t at = 0;

    for (size_t child = 1; child < queue->count; child = 2 * at + 1) {
        if (child + 1 < queue->count && before(&queue->heap[child + 1], &queue->heap[child]))
            child++;
        if (!before(&queue->heap[child], &last))
            break;
        queue->heap[at] = queue->heap[child];
        at = child;
    }
    queue->heap[at] = last;
    return first;
}

void world_schedule(struct world *world, uint64_t delay_ns, struct event event)
{
    event.at_ns = world->now_ns + delay_ns;
    event.order = world->queue.order++;
    push(&world->queue, event);
}

// ---- Events ------------------------------------------------------------------------------------

static bool is_of_ended_run(const struct world *world, const struct event *event)
{
    if (event->node == NODE_NONE || event->run == 0)
        return false;
    const struct node *node = &world->nodes[event->node];
    return !node->up || node->run != event->run;
}

static void happen(struct world *world, struct event *event)
{
    uint64_t what[] = {world->now_ns, (uint64_t)event->kind, event->node, event->a, event->b};

    world_note(world, what, sizeof what);
    if (world->log && event->kind != EVENT_TICK && event->kind != EVENT_ITERATION)
        world_log(world, event->node == NODE_NONE ? NULL : &world->nodes[event->node],
                  "%s a=%" PRIu64 " b=%" PRIu64, event_names[event->kind], event->a, event->b);
    world_count(world, COUNT_EVENTS);
    event_handlers[event->kind](world, event);
}

static void dispatch(struct world *world)
{
    struct event event = pop(&world->queue);

    world->instant_events = event.at_ns == world->now_ns ? world->instant_events + 1 : 0;
    if (event.at_ns / SECOND_NS != world->second)
        world->second_events = 0;
    world->second = event.at_ns / SECOND_NS;
    world->now_ns = event.at_ns;
    if (world->instant_events > INSTANT_EVENTS || ++world->second_events > SECOND_EVENTS)
        world_fail(world, SIM_LIVENESS, "spins", "endless loop of events, including %s of node %d",
                   event_names[event.kind], event.node == NODE_NONE ? 0 : event.node + 1);
    if (is_of_ended_run(world, &event)) {
        free(event.data);
        return;
    }
    if (event.node != NODE_NONE && event.run != 0 &&
        world->nodes[event.node].paused_until_ns > world->now_ns) {
        world_schedule(world, world->nodes[event.node].paused_until_ns - world->now_ns, event);
        return;
    }
    happen(world, &event);
    free(event.data);
    if (world->outgrown)
        longjmp(world->end, 1);
}

static void run_until(struct world *world, uint64_t until_ns)
{
    while (world->queue.count > 0 && world->queue.heap[0].at_ns <= until_ns) {
        dispatch(world);
        if (world->end_faults && !world->healing)
            return;
    }
    world->now_ns = until_ns;
}

// ---- Phases ------------------------------------------------------------------------------------

// Returns whether the node is a serving leader that still has sessions. No client renews them at
// this point.
static bool has_sessions(const struct node *node)
{
    struct view *view;

    if (!node->up || !node->status.serving)
        return false;
    ASSERT(view_open(node->state, &view) == ERROR_OK);
    bool has = view_position(view)->session_count > 0;
    view_close(view);
    return has;
}

// The reasons why a cluster has not converged. A cause comes before its effects.
enum reason { DOWN, LEADERLESS, BEHIND, UNANSWERED, SESSION, REPLY, LOCK, WATCHER, REASON_COUNT };

static const char *const reason_texts[REASON_COUNT] = {
    [DOWN] = "a healed node is down",
    [LEADERLESS] = "there is no leader",
    [BEHIND] = "a healed node has not executed everything",
    [UNANSWERED] = "a submission is not answered",
    [SESSION] = "an abandoned session has not expired",
    [REPLY] = "a client waits for a reply",
    [LOCK] = "a client waits for a lock",
    [WATCHER] = "a watcher has not received all events",
};

// Returns a bit for each reason that holds at this moment.
static int pending(const struct world *world)
{
    bool served = false;
    int reasons = 0;

    for (size_t i = 0; i < world->swarm.nodes; i++) {
        const struct node *node = &world->nodes[i];
        served |= node->up && node->status.serving;
        if ((world->healed_nodes & 1u << i) == 0)
            continue;
        reasons |= !node->up << DOWN;
        if (!node->up)
            continue;
        reasons |= (node->status.applied < oracle_last(world)) << BEHIND;
        reasons |= (replica_outstanding(node->replica) > 0) << UNANSWERED;
        reasons |= (world->swarm.waits_for_expiry && has_sessions(node)) << SESSION;
    }
    reasons |= (world->healed_nodes != 0 && !served) << LEADERLESS;
    reasons |= workload_busy(world) << REPLY;
    reasons |= !lock_clients_settled(world) << LOCK;
    return reasons | !watchers_settled(world) << WATCHER;
}

// Waits until a partly healed cluster serves a request, then heals the other nodes. Until then it
// need not converge. A leader that reaches only some healed nodes may prevent the election of one
// that reaches all, and the others then miss its decisions.
static void serve_partly_healed(struct world *world)
{
    enum { TRIES = 6 }; // slow attempts until a client picks a node that reaches the leader
    uint64_t until_ns = world->now_ns + CONVERGE_NS + TRIES * world->swarm.strain_ns;
    const struct history *history = workload_history(world);
    uint64_t zxid = history->replied_zxid;
    uint64_t reads =
        history->reads + world->swarm.clients; // replies from before the healing may still arrive

    while (world->only_reads ? history->reads <= reads : history->replied_zxid <= zxid) {
        if (world->now_ns >= until_ns)
            world_fail(world, SIM_LIVENESS, "serves", "no %s",
                       world->only_reads ? "read is answered" : "write is acknowledged");
        run_until(world, world->now_ns + LOOK_NS);
    }
    faults_end(world, false);
}

// Returns the lag that counts as caught up. On a saturated link, decisions queue behind a few large
// values.
static uint64_t caught_up_ns(const struct world *world)
{
    enum { VALUES = 3 };
    uint64_t bytes = VALUES * WORKLOAD_LARGE_MAX * (world->swarm.nodes - 1);
    uint64_t bytes_per_ms = world->swarm.uplink_bytes_per_ms;

    return CAUGHT_UP_NS + (bytes_per_ms > 0 ? bytes / bytes_per_ms * MILLISECOND_NS : 0);
}

// Returns the time to transfer a checkpoint. With large values it has many pieces, and each needs a
// few tasks.
static uint64_t delivery_ns(const struct world *world)
{
    enum { TASKS = 400 };

    return TASKS * world->swarm.bulk_ns;
}

// Waits until the node that started late has caught up while the clients continue: it must execute
// a newly decided slot within caught_up_ns.
static void catch_up(struct world *world)
{
    const struct node *node = &world->nodes[world->swarm.nodes - 1];
    uint64_t until_ns = world->now_ns + CONVERGE_NS + delivery_ns(world);

    while (world->away != 0) {
        paxos_slot last = oracle_last(world);
        uint64_t caught_up_until_ns = world->now_ns + caught_up_ns(world);
        while (node->status.applied < last && world->now_ns < until_ns)
            run_until(world, world->now_ns + LOOK_NS);
        if (world->now_ns >= until_ns)
            world_fail(world, SIM_LIVENESS, "returns", "node %u has not caught up", node->id);
        if (world->now_ns <= caught_up_until_ns)
            world->away = 0;
    }
}

// A failure names a reason that has lasted, because others come and go in a busy cluster.
// A damaged leader gets space only if a node is still behind after half of the time. Until then the
// cluster must cope with the full disk.
static void converge(struct world *world)
{
    uint64_t space_ns = world->now_ns + CONVERGE_NS / 2;
    uint64_t until_ns = world->now_ns + CONVERGE_NS + delivery_ns(world);
    int reasons, lasting = 0;

    workload_finish(world);
    while ((reasons = pending(world)) != 0) {
        lasting = (lasting & reasons) != 0 ? lasting & reasons : reasons;
        if (world->now_ns >= until_ns)
            world_fail(world, SIM_LIVENESS, "converges", "%s", reason_texts[ffs(lasting) - 1]);
        if (world->now_ns >= space_ns && (lasting & 1 << BEHIND) != 0)
            faults_give_damaged_leader_space(world);
        run_until(world, world->now_ns + LOOK_NS);
    }
}

static void make(struct world *world, size_t nodes)
{
    swarm_draw(world, nodes);
    if (world->swarm.away_ns > 0)
        world->away = 1u << (world->swarm.nodes - 1);
    oracle_make(world);
    epochs_make(world);
    network_make(world);
    nodes_make(world);
    workload_make(world);
    watchers_make(world);
    lock_clients_make(world);
    faults_start(world);
    distance_start(world);
}

static void drop_events(struct world *world)
{
    for (size_t i = 0; i < world->queue.count; i++)
        free(world->queue.heap[i].data);
    free(world->queue.heap);
}

static void destroy(struct world *world)
{
    nodes_free(world);
    workload_free(world);
    watchers_free(world);
    lock_clients_free(world);
    network_free(world);
    oracle_free(world);
    epochs_free(world);
    drop_events(world);
}

static void run_phases(struct world *world)
{
    if (setjmp(world->end) != 0) {
        world_count(world, COUNT_OUTGROWN);
        return;
    }
    run_until(world, world->swarm.faults_ns);
    faults_end(world, world->mode == MODE_LIVENESS);
    catch_up(world);
    run_until(world, world->now_ns + world->swarm.work_ns);
    if (!world->must_converge)
        serve_partly_healed(world);
    converge(world);
    oracle_check_history(world);
    if (world->seed % REGISTERS_EVERY == 0)
        oracle_check_registers(world);
}

uint64_t world_run(const struct world_options *options)
{
    struct world world = {.seed = options->seed,
                          .mode = options->mode,
                          .counters = options->counters,
                          .effects = options->effects,
                          .log = options->log,
                          .strain = options->strain,
                          .members = options->members,
                          .locks = options->locks,
                          .distant = options->distant,
                          .made = options->made,
                          .digest = options->seed};

    world_current = &world;
    if (options->choices != NULL)
        choices_replay(&world.choices, options->choices, options->choice_count);
    else
        choices_seed(&world.choices, options->seed * MODE_COUNT + options->mode);
    world_replay_command(options, world.replay, sizeof world.replay);
    make(&world, options->nodes);
    run_phases(&world);
    destroy(&world);
    world_count(&world, COUNT_SEEDS);
    world_end(&world);
    choices_deinit(&world.choices);
    world_current = NULL;
    return world.digest;
}
