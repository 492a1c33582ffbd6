// SPDX-License-Identifier: Apache-2.0
// Starting and stopping a simulated node, its clock, and the ports of its driver.
#include "tests/sim/node/node.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"
#include "base/random.h"
#include "paxos/net/peers.h"
#include "server/replication/forward.h"
#include "tests/sim/trigger.h"
#include "tests/sim/node/node_sessions.h"
#include "tests/sim/epochs.h"
#include "tests/sim/node/machine.h"
#include "tests/sim/node/handshake.h"
#include "tests/sim/network.h"
#include "tests/sim/node/notifier.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/releases.h"
#include "tests/sim/voter_changes.h"
#include "tests/sim/uplink.h"
#include "tests/sim/clients/lock_client.h"
#include "tests/sim/clients/watcher.h"

enum { CLOCK_ONE = 1 << 20 };

#define TICK_NS       (50 * MILLISECOND_NS) // as in the daemon's core loop
#define WALL_START_MS ((uint64_t)1700000000000)

// ---- Clock -------------------------------------------------------------------------------------

static uint64_t local_ns(const struct node *node)
{
    return node->local_base_ns +
           (node->world->now_ns - node->real_base_ns) * node->rate / CLOCK_ONE;
}

struct replica_time node_time(const struct node *node)
{
    uint64_t wall_ms = WALL_START_MS + node->world->now_ns / MILLISECOND_NS;

    return (struct replica_time){.monotonic_ns = local_ns(node),
                                 .wall_ms = wall_ms + (uint64_t)node->wall_offset_ms};
}

uint64_t node_real_delay_ns(const struct node *node, uint64_t at_ns)
{
    uint64_t now_ns = local_ns(node);

    if (at_ns <= now_ns)
        return 0;
    return (at_ns - now_ns) * CLOCK_ONE / node->rate + 1;
}

uint64_t node_local_span_ns(const struct node *node, uint64_t real_ns)
{
    return real_ns * node->rate / CLOCK_ONE;
}

static void set_clock(struct node *node)
{
    struct choice_stream *choices = choices_of(node->world);

    node->real_base_ns = node->world->now_ns;
    node->local_base_ns = SECOND_NS + choose_between(choices, 0, 100) * SECOND_NS;
    node->rate = CLOCK_ONE;
    if (node->world->mode != MODE_QUIET)
        node->rate = choose_between(choices, CLOCK_ONE * 9 / 10, CLOCK_ONE * 11 / 10);
}

// ---- The core's status -------------------------------------------------------------------------

static void log_change(struct node *node, const struct paxos_status *before)
{
    static const char *const roles[] = {"follower", "candidate", "leader"};
    const struct paxos_status *status = &node->status;

    if (before->role != status->role || before->leader != status->leader ||
        before->serving != status->serving)
        world_log(node->world, node, "is %s, leader n%u, ballot %" PRIu64 ".%u%s",
                  roles[status->role], status->leader, status->ballot.round, status->ballot.node,
                  status->serving ? ", serves" : "");
}

// Reads the core's status, and passes newly decided slots to the oracles. May run in the middle of
// a step.
static void read_status(struct node *node)
{
    struct paxos_status before = node->status;

    node->status = *replica_status(node->replica);
    log_change(node, &before);
    if (before.role != PAXOS_LEADER)
        node->candidate_last = before.last;
    if (before.role != node->status.role && node->status.role != PAXOS_FOLLOWER &&
        choose_chance(choices_of(node->world), node->world->swarm.replays))
        network_replay(node->world, node->index);
    paxos_slot seen = before.decided > node->installed_slot ? before.decided : node->installed_slot;
    for (paxos_slot slot = seen + 1; slot <= node->status.decided; slot++)
        oracle_decided(node, paxos_entry(node->paxos, slot));
}

// ---- Ports -------------------------------------------------------------------------------------

static void port_persist(void *context, const struct paxos_output *output)
{
    struct node *node = context;

    if (!node->dying)
        flush_persist(node, output);
}

static void port_apply(void *context, const struct entry *entry)
{
    struct node *node = context;

    if (node->dying)
        return;
    read_status(node);
    apply_entry(node, entry);
}

static void port_install(void *context, paxos_slot slot)
{
    struct node *node = context;

    if (!node->dying)
        apply_install(node, slot);
}

static void send_over(struct node *node, uint16_t to, enum peer_channel channel, const void *data,
                      size_t length)
{
    struct paxos_message message;
    enum send_fate send_fate = FATE_SENT;

    if (node->dying || node->silent)
        return;
    if (length > PEER_FRAME_MAX / 2)
        world_fail(node->world, SIM_CORRECTNESS, "frame", "node %u sends a frame of %zu bytes",
                   node->id, length);
    if (*(const uint8_t *)data == FRAME_PAXOS &&
        paxos_message_decode((const uint8_t *)data + 1, length - 1, &message) == ERROR_OK) {
        send_fate = trigger_on_send(node, &message);
        if (send_fate == FATE_SENT || send_fate == FATE_DIES_AFTER) {
            oracle_sent(node, &message);
            oracle_sent_entries(node, &message);
        }
        world_log(node->world, node,
                  "-> n%u %s b=%" PRIu64 ".%u l=%" PRIu64 ".%u p=%" PRIu64 ".%u lb=%" PRIu64
                  ".%u slot=%" PRIu64 "+%u last=%" PRIu64 " dec=%" PRIu64 " round=%" PRIu64
                  " accepts_leader=%d",
                  to, paxos_message_name(message.type), message.ballot.round, message.ballot.node,
                  message.leader.round, message.leader.node, message.promised.round,
                  message.promised.node, message.log_ballot.round, message.log_ballot.node,
                  message.slot, message.entry_count, message.last, message.decided, message.round,
                  message.accepts_leader);
        paxos_message_release(&message);
    } else {
        world_log(node->world, node, "-> n%u forwards %zu bytes", to, length);
    }
    if (send_fate == FATE_SENT || send_fate == FATE_DIES_AFTER)
        network_send(node->world, node->id, to, channel, data, length);
    node->silent = send_fate == FATE_DIES_BEFORE || send_fate == FATE_DIES_AFTER;
}

static void port_send(void *context, uint16_t to, const void *data, size_t length)
{
    send_over(context, to, PEER_CONTROL, data, length);
}

static void port_send_heartbeat(void *context, uint16_t to, const void *data, size_t length)
{
    send_over(context, to, PEER_HEARTBEAT, data, length);
}

static void port_catch_up(void *context, uint16_t to, paxos_slot from)
{
    struct node *node = context;

    if (!node->dying)
        catchup_lagging(node, to, from);
}

static void port_fault(void *context, enum paxos_fault fault)
{
    struct node *node = context;

    static const char *const faults[] = {
        [PAXOS_DECIDED_MISSING] = "a decided entry is missing",
        [PAXOS_HISTORY_DIFFERS] = "two different logs in one ballot",
        [PAXOS_OTHERS_FORGOT] = "other nodes have lost entries that are decided here"};

    world_fail(node->world, SIM_CORRECTNESS, "fault", "node %u: %s", node->id, faults[fault]);
}

// ---- Steps -------------------------------------------------------------------------------------

void node_wake(struct node *node)
{
    if (node->iteration_scheduled)
        return;
    node->iteration_scheduled = true;
    world_schedule(node->world, choose_delay(choices_of(node->world), 10 * MICROSECOND_NS),
                   (struct event){.kind = EVENT_ITERATION, .node = node->index, .run = node->run});
}

static void set_timer(struct node *node)
{
    uint64_t due_ns = replica_deadline_ns(node->replica);
    uint64_t latest_ns = node->tick_ns + TICK_NS;

    if (due_ns > replica_round_end_ns(node->replica))
        due_ns = replica_round_end_ns(node->replica);
    if (due_ns > latest_ns)
        due_ns = latest_ns;
    if (node->timer_at_ns != 0 && due_ns >= node->timer_at_ns)
        return;
    node->timer_at_ns = due_ns;
    node->timer++;
    world_schedule(
        node->world, node_real_delay_ns(node, due_ns),
        (struct event){
            .kind = EVENT_TICK, .node = node->index, .run = node->run, .a = node->timer});
}

void node_stepped(struct node *node)
{
    read_status(node);
    oracle_stepped(node);
    set_timer(node);
}

void node_on_iteration(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];

    node->iteration_scheduled = false;
    node_sessions_run(node);
    struct replica_time now = node_time(node);
    replica_run(node->replica, now);
    // The core loop does not wake for fewer submissions than replica_awaited, so that wait must
    // have a deadline.
    uint64_t end_ns = replica_round_end_ns(node->replica);
    ASSERT((replica_awaited(node->replica) > 0) == (end_ns != UINT64_MAX));
    ASSERT(end_ns > now.monotonic_ns);
    node_stepped(node);
}

// Adjusts the rate of proposals to the links, as the daemon's core loop does.
static void keep_pace(struct node *node)
{
    struct world *world = node->world;
    struct pace_sample sample = {0};

    for (uint16_t i = 0; i < world->swarm.nodes; i++) {
        struct pace_link link = {.node = (uint16_t)(i + 1),
                                 .owed = replica_owed_bytes(node->replica, (uint16_t)(i + 1)),
                                 .handed = node->handed[i],
                                 .queued = uplink_queued(world, node->index, i, PEER_CONTROL) +
                                           uplink_queued(world, node->index, i, PEER_BULK)};
        if (i != node->index && world->nodes[i].up)
            pace_add_link(&sample, &link);
    }
    uint64_t before = node->pace.bytes_per_ms;
    pace_update(&node->pace, &sample, local_ns(node));
    if (node->pace.bytes_per_ms != before)
        world_log(world, node, "proposes %" PRIu64 " bytes/ms", node->pace.bytes_per_ms);
    replica_set_pace(node->replica, node->pace.bytes_per_ms, local_ns(node));
}

// Takes the place of the reports between nodes, without their delay.
static void send_reports(struct node *node)
{
    struct world *world = node->world;
    struct bulk_report report = {
        .node = node->id, .executed = node->status.applied, .gate = replica_gate(node->replica)};

    for (uint16_t i = 0; i < world->swarm.nodes; i++) {
        struct node *peer = &world->nodes[i];
        if (peer == node || !peer->up || !network_passes(world, node->index, i))
            continue;
        report.round_trip_ns = 2 * (world->swarm.delay_least_ns + world->swarm.delay_ns +
                                    world->swarm.distance_ns[node->index][i]);
        replica_peer_reports(peer->replica, &report, node_time(peer));
        if (replica_waiting_bulk(peer->replica).count > 0)
            node_wake(peer);
    }
}

static void report_busy(struct node *node)
{
    for (uint16_t i = 0; i < node->world->swarm.nodes; i++) {
        if (uplink_queued(node->world, node->index, i, PEER_CONTROL) > 0)
            replica_peer_busy(node->replica, (uint16_t)(i + 1), node_time(node));
    }
}

void node_on_tick(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];

    if (event->a != node->timer)
        return;
    node->timer_at_ns = 0;
    if (local_ns(node) >= node->tick_ns + TICK_NS) {
        node->tick_ns = local_ns(node);
        node_sessions_tick(node);
        keep_pace(node);
        send_reports(node);
        releases_tick(node);
    }
    report_busy(node);
    replica_tick(node->replica, node_time(node));
    node_stepped(node);
    node_wake(node);
}

void node_on_peer_down(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];

    replica_peer_down(node->replica, (uint16_t)event->a, node_time(node));
    node_stepped(node);
}

void node_on_peer_up(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];

    replica_peer_up(node->replica, (uint16_t)event->a, node_time(node));
    node_stepped(node);
    node_wake(node);
}

// ---- Start -------------------------------------------------------------------------------------

static enum error boot_identity(struct node *node, struct failure *failure)
{
    enum error error = identity_boot(node->disk, node->id, &node->identity, failure);

    if (error != ERROR_MISSING)
        return error;
    machine_next_bytes((uint8_t)(node->disk_replaced ? UINT8_MAX - node->id : node->id));
    error = identity_format(node->disk, node->id, &node->identity, failure);
    if (error == ERROR_OK)
        error = identity_boot(node->disk, node->id, &node->identity, failure);
    return error;
}

// Creates the cluster. All nodes get the same members, and each incarnation repeats its node's
// number.
static enum error bootstrap(struct node *node, struct failure *failure)
{
    static const uint8_t cluster[16] = "simulated";
    struct cluster_member members[PAXOS_NODES_MAX] = {0};
    size_t count = node->world->swarm.nodes;
    uint16_t voters[PAXOS_VOTERS_MAX];

    for (size_t i = 0; i < node->world->swarm.voters; i++)
        voters[i] = (uint16_t)(i + 1);
    for (size_t i = 0; i < count; i++) {
        members[i].node = (uint16_t)(i + 1);
        memset(members[i].incarnation, (int)(i + 1), sizeof members[i].incarnation);
    }
    memcpy(members[node->index].incarnation, node->identity.incarnation,
           sizeof node->identity.incarnation);
    return identity_join(node->disk, &node->identity, cluster, voters, node->world->swarm.voters,
                         members, count, failure);
}

static struct recovery_settings settings_of(const struct world *world)
{
    const struct swarm *swarm = &world->swarm;
    struct recovery_settings settings = {
        .segment_bytes = swarm->segment_bytes,
        .skips_covered = world->seed % 4 != 0, // `curlewd restore` reads all segments
        .config = {.initial_members = epochs_initial_members(world),
                   .window = swarm->window,
                   .retain = swarm->retain,
                   .heartbeat_us = swarm->heartbeat_us,
                   .retransmit_us = swarm->retransmit_us},
    };

    for (size_t i = 0; i < swarm->nodes; i++)
        settings.config.spares.node[settings.config.spares.count++] = (uint16_t)(i + 1);
    return settings;
}

static enum error recover(struct node *node, struct recovery_result *result,
                          struct failure *failure)
{
    enum error error = boot_identity(node, failure);

    if (error == ERROR_OK && node->identity.member_count == 0)
        error = bootstrap(node, failure);
    if (error == ERROR_OK)
        error = state_open("", 0, &node->state, failure);
    if (error == ERROR_OK && node->identity.node == 2) // this node takes commands back by redo.h
        state_limit_undo(node->state, 0);
    struct recovery_settings settings = settings_of(node->world);
    if (error == ERROR_OK)
        error = recovery_run(node->disk, &node->identity, &settings, node->state, result, failure);
    return error;
}

static void plug_in(struct node *node, const struct recovery_result *result)
{
    bool forgets = node->world->mode != MODE_QUIET && node->world->seed % 3 == 0;
    struct replica_ports ports = {.context = node,
                                  .persist = port_persist,
                                  .apply = port_apply,
                                  .install = port_install,
                                  .send = port_send,
                                  .send_heartbeat = port_send_heartbeat,
                                  .catch_up = port_catch_up,
                                  .fault = port_fault};
    struct replica_settings settings = {.heartbeat_us = node->world->swarm.heartbeat_us,
                                        .seed = random_u64(),
                                        .flush_us = node->world->swarm.flush_least_ns / 1000,
                                        .round_us = node->world->swarm.round_us,
                                        .changes_kept = forgets ? 8 : 65536};

    node->journal = result->journal;
    node->retention =
        (struct retention){.newest = result->checkpoint, .older = result->older_checkpoint};
    node->paxos = result->paxos;
    node->replica = replica_new(result->paxos, &node->identity, &settings, &ports);
}

static void close_storage(struct node *node)
{
    journal_close(node->journal);
    if (node->live != NULL)
        live_free(node->live);
    else
        state_close(node->state);
    node->journal = NULL;
    node->live = NULL;
    node->state = NULL;
}

// Sometimes makes the disk fail during the start, which simulates a crash. Returns whether it did.
static bool disturb_start(struct node *node)
{
    struct world *world = node->world;

    disk_fake_fail(node->disk, 0, ERROR_OK, false);
    if (world->healing || world->swarm.fault_interval_ns == 0 ||
        !choose_chance(choices_of(world), 100000))
        return false;
    disk_fake_fail(node->disk, 1 + choose(choices_of(world), 30), ERROR_IO, true);
    return true;
}

static bool choose_sector(void *context, const char *name, uint64_t sector)
{
    struct node *node = context;

    (void)name;
    (void)sector;
    return choose(choices_of(node->world), 2) == 0;
}

static void start_failed(struct node *node, bool disturbed, enum error error,
                         const struct failure *failure)
{
    bool healed = node->world->healing && (node->world->healed_nodes >> node->index & 1) != 0;

    world_log(node->world, node, "start failed: %s", failure->text);
    node->up = false;
    close_storage(node);
    if (disturbed || (error == ERROR_DISK_FULL && !healed)) {
        if (choose(choices_of(node->world), 2) == 1)
            disk_fake_crash(node->disk, choose_sector, node);
        node_restart_later(node, MILLISECOND_NS);
        return;
    }
    if (!node->damaged || error != ERROR_CORRUPT)
        world_fail(node->world, SIM_CORRECTNESS, "starts", "node %u does not start: %s", node->id,
                   failure->text);
    world_count(node->world, COUNT_REFUSED_STARTS);
    node->halted = true;
}

static void check_position(struct node *node)
{
    struct view *view;

    if (view_open(node->state, &view) != ERROR_OK)
        abort();
    oracle_position(node, view_position(view));
    replica_note_format(node->replica, view_position(view)->format);
    recent_changes_restart(replica_changes(node->replica), view_position(view));
    releases_start(node, view_position(view)->format);
    view_close(view);
}

void node_start(struct node *node)
{
    struct recovery_result result;
    struct failure failure = {0};

    node->run++;
    node->up = true;
    node->dying = false;
    node->silent = false;
    node->iteration_scheduled = false;
    node->timer_at_ns = 0;
    node->tick_ns = local_ns(node);
    node->pace = (struct pace){0};
    memset(node->handed, 0, sizeof node->handed);
    node->paused_until_ns = 0;
    node->stuck_until_ns = 0;
    node->apply_stuck_until_ns = 0;
    network_node_up(node->world, node->index);
    handshake_copy_disk(node);
    bool disturbed = disturb_start(node);
    enum error error = recover(node, &result, &failure);
    disk_fake_fail(node->disk, 0, ERROR_OK, false);
    if (error != ERROR_OK) {
        start_failed(node, disturbed, error, &failure);
        return;
    }
    node->live = live_new(node->state);
    plug_in(node, &result);
    node->status = *replica_status(node->replica);
    node_sessions_start(node);
    membership_start(node);
    notifier_start(node);
    oracle_recovered(node);
    check_position(node);
    bulk_start(node);
    catchup_thread_start(node);
    replica_start(node->replica, node_time(node));
    node_stepped(node);
    world_log(node->world, node, "started: applied=%" PRIu64 " last=%" PRIu64, node->status.applied,
              node->status.last);
}

void node_on_start(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];

    if (node->up || node->halted)
        return;
    // Peers remember a limited number of runs, so they cannot detect an older copy that starts too
    // often.
    if (node->disk_replaced && ++node->starts_since_replaced >= PAXOS_RUNS_KEPT / 2) {
        node->halted = true;
        return;
    }
    if (node->run > 0)
        world_count(world, COUNT_RESTARTS);
    node_start(node);
}

void node_restart_later(struct node *node, uint64_t delay_ns)
{
    world_schedule(node->world, delay_ns, (struct event){.kind = EVENT_START, .node = node->index});
}

// ---- End ---------------------------------------------------------------------------------------

// Pending requests get no reply: see `dying`.
static void end_process(struct node *node)
{
    node->dying = true;
    watchers_node_down(node);
    lock_clients_node_down(node);
    catchup_thread_stop(node);
    replica_free(node->replica);
    node->replica = NULL;
    node_sessions_stop(node);
    membership_stop(node);
    notifier_stop(node);
    flush_abandon(node);
    apply_abandon(node);
    node->up = false;
    node->status = (struct paxos_status){0};
}

void node_kill(struct node *node)
{
    if (!node->up)
        return;
    world_log(node->world, node, "killed");
    world_count(node->world, COUNT_KILLS);
    end_process(node);
    close_storage(node);
    network_node_down(node->world, node->index, true);
}

void node_stop(struct node *node)
{
    uint64_t within_ns = choose_delay(choices_of(node->world), 200 * MILLISECOND_NS);

    if (!node->up)
        return;
    world_count(node->world, COUNT_STOPS);
    node_sessions_drain(node);
    replica_drain(node->replica, node_time(node).monotonic_ns + within_ns, node_time(node));
    node_stepped(node);
    world_schedule(node->world, within_ns + 2 * TICK_NS,
                   (struct event){.kind = EVENT_STOP, .node = node->index, .run = node->run});
}

void node_on_stop(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];

    node_kill(node);
    node_restart_later(node, MILLISECOND_NS + choose_delay(choices_of(world), SECOND_NS / 4));
}

void node_fatal(struct node *node, enum error error)
{
    world_log(node->world, node, "fatal: %s", error_entry(error)->title);
    end_process(node);
    close_storage(node);
    network_node_down(node->world, node->index, true);
    node_restart_later(node, MILLISECOND_NS + choose_delay(choices_of(node->world), SECOND_NS));
}

void node_power_loss(struct node *node)
{
    world_count(node->world, COUNT_POWER_LOSSES);
    world_log(node->world, node, "power loss");
    bool was_up = node->up;
    if (was_up)
        end_process(node);
    disk_fake_crash(node->disk, choose_sector, node);
    close_storage(node);
    set_clock(node);
    if (was_up)
        network_node_down(node->world, node->index, false);
}

// ---- Pauses ------------------------------------------------------------------------------------

void node_pause(struct node *node, uint64_t until_ns)
{
    uint64_t from_ns = node->world->now_ns;

    if (node->paused_until_ns > from_ns)
        from_ns = node->paused_until_ns;
    if (node->up && until_ns > from_ns)
        node_sessions_pause(node, until_ns - from_ns);
    node->paused_until_ns = until_ns > from_ns ? until_ns : from_ns;
}

void node_resume(struct node *node)
{
    uint64_t now_ns = node->world->now_ns;

    if (node->paused_until_ns <= now_ns)
        return;
    if (node->up)
        node_sessions_resume(node, node->paused_until_ns - now_ns);
    node->paused_until_ns = now_ns; // lock clients check whether the node was paused
}

// ---- All nodes ---------------------------------------------------------------------------------

void nodes_make(struct world *world)
{
    world->nodes = memory_zalloc(world->swarm.nodes * sizeof *world->nodes);
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        struct node *node = &world->nodes[i];
        node->world = world;
        node->index = (uint16_t)i;
        node->id = (uint16_t)(i + 1);
        node->disk = disk_fake_new();
        set_clock(node);
        uint64_t away_ns = (world->away >> i & 1) != 0 ? world->swarm.away_ns : 0;
        node_restart_later(node, away_ns + choose_delay(choices_of(world), 10 * MILLISECOND_NS));
    }
}

void nodes_free(struct world *world)
{
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        struct node *node = &world->nodes[i];
        if (node->up)
            end_process(node);
        close_storage(node);
        shadow_deinit(&node->shadow);
        shadow_deinit(&node->torn);
        shadow_deinit(&node->lost);
        disk_fake_free(node->disk);
        disk_fake_free(node->older_disk);
    }
    free(world->nodes);
}

struct node *node_deposed(struct world *world)
{
    struct node *lowest = NULL, *highest = NULL;

    for (size_t i = 0; i < world->swarm.nodes; i++) {
        struct node *node = &world->nodes[i];
        if (node->status.role != PAXOS_LEADER)
            continue;
        if (lowest == NULL || ballot_compare(node->status.ballot, lowest->status.ballot) < 0)
            lowest = node;
        if (highest == NULL || ballot_compare(node->status.ballot, highest->status.ballot) > 0)
            highest = node;
    }
    return lowest != highest ? lowest : NULL;
}
