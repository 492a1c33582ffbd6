// SPDX-License-Identifier: Apache-2.0
// What the parts of a node tell each other. Events flow in a ring: api -> core loop -> journal thread ->
// core loop -> apply thread -> api; the peers hang on the core loop, the bulk and courier threads look
// after the files.
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "server/fatal.h"
#include "server/memory_limit.h"
#include "server/node_internal.h"

// ---- Ports of the replica ----------------------------------------------------------------------

static void persist(void *context, const struct paxos_output *output)
{
    struct node *node = context;

    journal_writer_persist(node->writer, output);
}

static void apply(void *context, const struct entry *entry)
{
    struct node *node = context;

    summary_observe(&node->metrics.entry_bytes, entry->value->length);
    applier_execute(node->applier, entry);
}

static void install(void *context, paxos_slot slot)
{
    struct node *node = context;

    applier_install(node->applier, slot);
}

static void send_heartbeat(void *context, uint16_t to, const void *data, size_t length)
{
    struct node *node = context;

    core_loop_send(node->loop, to, PEER_HEARTBEAT, data, length);
}

static void send_frame(void *context, uint16_t to, const void *data, size_t length)
{
    struct node *node = context;

    core_loop_send(node->loop, to, PEER_CONTROL, data, length);
}

// A peer that is still being sent what it asked for has no use for it a second time.
// No test: sending it again only makes catching up over a slow link slower.
static void catch_up(void *context, uint16_t to, paxos_slot from)
{
    struct node *node = context;
    struct paxos_status status;

    core_loop_look(node->loop, &status);
    if (node->courier != NULL && !core_loop_sends_bulk(node->loop, to))
        courier_lagging(node->courier, to, from, status.ballot, status.applied);
}

static void fault(void *context, enum paxos_fault what)
{
    (void)context;
    if (what == PAXOS_OTHERS_FORGOT)
        fatal_exit_asking(
            "this node holds writes that the other nodes have lost", ERROR_CORRUPT,
            "keep its data directory, which may be the only one that has them: "
            "another node runs from an older copy of its own, or its disk has lost "
            "what it had confirmed; docs/troubleshooting.md, The other nodes have lost "
            "writes");
    fatal_exit(what == PAXOS_DECIDED_MISSING
                   ? "something decided is in no log of a quorum"
                   : "the log of another node contradicts the log of this node",
               ERROR_CORRUPT);
}

struct replica_ports node_replica_ports(struct node *node)
{
    return (struct replica_ports){.context = node,
                                  .persist = persist,
                                  .apply = apply,
                                  .install = install,
                                  .send_heartbeat = send_heartbeat,
                                  .send = send_frame,
                                  .catch_up = catch_up,
                                  .fault = fault};
}

// ---- Ports of the threads ----------------------------------------------------------------------

void node_on_persisted(void *context, uint64_t persist_sequence, uint64_t took_ns)
{
    struct node *node = context;

    histogram_observe(&node->metrics.flush, took_ns);
    summary_observe(&node->metrics.flush_us, took_ns / 1000);
    core_loop_persisted(node->loop, persist_sequence);
}

static void on_result(void *context, const struct origin *origin, struct blob *result,
                      uint64_t committed_ns)
{
    struct node *node = context;

    replica_result(node->replica, origin, result, committed_ns);
}

static void on_executed(void *context, const struct state_position *position)
{
    struct node *node = context;

    digests_note(&node->digests, position);
}

// Who has the answer to a write finds its zxid in what the node tells of itself.
static void on_committed(void *context, uint64_t duration_ns, const struct state_position *position)
{
    struct node *node = context;

    histogram_observe(&node->metrics.apply, duration_ns);
    node_note_format(node, position->format);
    atomic_store(&node->zxid, position->zxid);
}

static void on_applied(void *context, paxos_slot slot, uint64_t zxid)
{
    struct node *node = context;

    atomic_store(&node->zxid, zxid);
    waiters_advance(&node->waiters, zxid);
    hub_changed(node->lobby->hub, zxid);
    zookeeper_applied(node->zookeeper, zxid);
    core_loop_applied(node->loop, slot);
    if (atomic_load(&node->left)) {
        replica_retire(node->replica);
        sessions_retire(node->sessions);
    }
}

static void tell_session(struct node *node, uint64_t session)
{
    hub_session_changed(node->lobby->hub, session);
    zookeeper_session_changed(node->zookeeper, session);
}

static void on_sessions(void *context, const struct state *state)
{
    struct node *node = context;

    sessions_changed(node->sessions, state);
    for (size_t i = 0; i < state_changed_sessions(state); i++)
        tell_session(node, state_changed_session(state, i));
}

static void on_members(void *context)
{
    struct node *node = context;

    registrar_read(node->registrar, node->live);
    node_follow_members(node);
}

void node_follow_members(struct node *node)
{
    struct members members;

    registrar_members(node->registrar, &members);
    atomic_store(&node->left,
                 members_is_former(&members, node->identity.node, node->identity.incarnation,
                                   node->identity.boot_count));
    core_loop_follow(node->loop, &members);
}

static struct state *load_checkpoint(void *context, paxos_slot slot)
{
    struct node *node = context;
    struct failure failure = {0};
    struct state *state = NULL;
    enum error error = installer_load(&node->installer, slot, &state, &node->installed, &failure);

    if (error != ERROR_OK)
        fatal_exit(failure.text, error);
    return state;
}

static void on_installed(void *context)
{
    struct node *node = context;
    struct live_view live;
    uint64_t next = 0;

    if (live_acquire(node->live, &live) != ERROR_OK ||
        view_origin(live.view, node->identity.node, node->identity.boot_count, &next) != ERROR_OK)
        fatal_exit("the installed state could not be read", ERROR_IO);
    live_release(node->live, &live);
    digests_note(&node->digests, &node->installed.position);
    node_note_format(node, node->installed.position.format);
    on_members(node);
    if (atomic_load(&node->left)) // and its row with it: some may have been done before
        next = UINT64_MAX;
    sessions_installed(node->sessions);
    tell_session(node, 0);
    replica_installed(node->replica, next);
    keeper_installed(node->keeper, &node->installed);
    counter_add(&node->metrics.installed, 1);
    log_write(LOG_INFO, "a checkpoint of another node was installed",
              "slot=%" PRIu64 " zxid=%" PRIu64, node->installed.position.applied,
              node->installed.position.zxid);
}

void node_on_room(void *context, bool full, uint64_t disk_free_bytes)
{
    struct node *node = context;

    atomic_store(&node->disk_full, full);
    atomic_store(&node->disk_free_bytes, disk_free_bytes);
    core_loop_set_disk_full(node->loop, full);
    entrance_refresh(&node->entrance);
    certificates_refresh(node->certificates);
}

struct applier_events node_applier_events(struct node *node)
{
    return (struct applier_events){.context = node,
                                   .result = on_result,
                                   .executed = on_executed,
                                   .committed = on_committed,
                                   .sessions = on_sessions,
                                   .members = on_members,
                                   .load = load_checkpoint,
                                   .installed = on_installed,
                                   .applied = on_applied};
}

// ---- Ports of the courier ----------------------------------------------------------------------

static void send_bulk(void *context, uint16_t to, const void *data, size_t length)
{
    struct node *node = context;

    core_loop_send_bulk(node->loop, to, data, length);
}

// The core would go on from it whatever this node has executed, since a checkpoint does not tell which log it continues.
static void require_own_history(struct node *node, const struct checkpoint_info *info)
{
    struct live_view live;
    bool forgotten = false;

    if (live_acquire(node->live, &live) != ERROR_OK)
        fatal_exit("the live state could not be read", ERROR_IO);
    enum error error = view_position(live.view)->applied <= info->position.applied
                           ? view_is_forgotten(live.view, &info->executed, &forgotten)
                           : ERROR_OK;
    live_release(node->live, &live);
    if (error != ERROR_OK)
        fatal_exit("the live state could not be read", error);
    if (forgotten)
        fault(node, PAXOS_OTHERS_FORGOT);
}

// The keeper must know of the file before the core does: nobody may remove it from then on.
static void on_received(void *context, const struct checkpoint_info *info, struct ballot ballot)
{
    struct node *node = context;
    struct paxos_install received = {.position = {.slot = info->position.applied,
                                                  .hash = info->position.hash,
                                                  .log_time_us = info->position.log_time_us,
                                                  .wall_ms = info->position.wall_ms,
                                                  .members = info->position.members},
                                     .ballot = ballot};
    struct checkpoint_file file;

    require_own_history(node, info);
    keeper_keep(node->keeper, info->position.applied);
    if (checkpoint_find(node->disk, info->position.applied, &file) == ERROR_OK)
        core_loop_install(node->loop, &received);
}

static paxos_slot newest_checkpoint(void *context)
{
    struct node *node = context;

    return keeper_newest(node->keeper);
}

static void renew_checkpoint(void *context, paxos_slot slot)
{
    struct node *node = context;

    keeper_renew(node->keeper, slot);
}

static enum error tree_room(void *context, uint64_t *bytes)
{
    struct node *node = context;
    struct state_room room;
    enum error error = installer_room(&node->installer, bytes);

    if (error == ERROR_OK)
        error = live_room(node->live, 0, &room);
    if (error != ERROR_OK || !room.in_memory)
        return error;
    uint64_t left = memory_left("", room.used_bytes);
    if (left < *bytes)
        *bytes = left;
    return ERROR_OK;
}

struct transfer_ports node_transfer_ports(struct node *node)
{
    return (struct transfer_ports){.context = node,
                                   .send = send_bulk,
                                   .install = on_received,
                                   .newest_checkpoint = newest_checkpoint,
                                   .renew = renew_checkpoint,
                                   .tree_room = tree_room};
}

// ---- Ports of the network ----------------------------------------------------------------------

static void on_consensus(void *context, uint16_t from, const void *data, size_t length)
{
    struct node *node = context;

    core_loop_receive(node->loop, from, data, length);
}

static void on_transfer(void *context, uint16_t from, const void *data, size_t length)
{
    struct node *node = context;
    struct paxos_status status;

    core_loop_look(node->loop, &status);
    courier_receive(node->courier, from, data, length, status.applied);
}

static void on_report(void *context, uint16_t from, const struct report *report)
{
    struct node *node = context;

    core_loop_report(node->loop, from, report);
    sessions_hear_of(node->sessions, from, report->busy);
    entrance_compare(&node->entrance, from, report->closed);
}

static void on_touch(void *context, uint16_t from, const void *data, size_t length)
{
    struct node *node = context;

    sessions_receive(node->sessions, from, data, length);
}

static void on_peer_up(void *context, uint16_t peer)
{
    struct node *node = context;

    log_write(LOG_INFO, "peer connected", "peer=%u", (unsigned)peer);
    core_loop_peer_up(node->loop, peer);
}

static void on_peer_down(void *context, uint16_t peer)
{
    struct node *node = context;

    log_write(LOG_WARNING, "peer disconnected", "peer=%u", (unsigned)peer);
    core_loop_peer_down(node->loop, peer);
}

static void on_members_noted(void *context)
{
    struct node *node = context;

    core_loop_set_peers(node->loop, &node->identity);
}

static void on_join(void *context, const struct joiner *joiner)
{
    struct node *node = context;

    log_write(LOG_INFO, "a new node asks to be let in", "address=%s", joiner->address);
    registrar_join(node->registrar, joiner);
}

struct network_ports node_network_ports(struct node *node)
{
    return (struct network_ports){.context = node,
                                  .consensus = on_consensus,
                                  .transfer = on_transfer,
                                  .report = on_report,
                                  .touch = on_touch,
                                  .up = on_peer_up,
                                  .down = on_peer_down,
                                  .members = on_members_noted,
                                  .join = on_join};
}

// ---- Ports of the registrar ---------------------------------------------------------------------

static void enter(void *context, struct submission *submission)
{
    struct node *node = context;

    core_loop_submit(node->loop, submission);
}

static bool leads(void *context)
{
    struct node *node = context;

    return core_loop_serving(node->loop);
}

static bool find_moved(void *context, struct joiner *moved, char address[HOST_PORT_MAX])
{
    struct node *node = context;

    return !node_is_alone(node) && network_find_moved(node->network, moved, address);
}

struct registrar_ports node_registrar_ports(struct node *node)
{
    return (struct registrar_ports){
        .context = node, .submit = enter, .leads = leads, .moved = find_moved};
}

// ---- Ports of the succession ---------------------------------------------------------------------

static void look_at_members(void *context, struct node_status *status)
{
    node_status(context, status);
}

static bool change_members(void *context, const struct paxos_change *change)
{
    struct node *node = context;

    return core_loop_change_members(node->loop, change);
}

static void dismiss(void *context, uint16_t member)
{
    struct node *node = context;

    registrar_dismiss(node->registrar, member);
}

struct succession_ports node_succession_ports(struct node *node)
{
    return (struct succession_ports){.context = node,
                                     .live = node->live,
                                     .leads = leads,
                                     .status = look_at_members,
                                     .change = change_members,
                                     .dismiss = dismiss};
}

// ---- Ports of the core loop ---------------------------------------------------------------------

static void on_tick(void *context)
{
    struct node *node = context;
    bool in_vain = atomic_load(&node->draining) || atomic_load(&node->left);
    uint64_t now_ns = in_vain ? UINT64_MAX : clock_monotonic_ns();
    struct paxos_status status;

    core_loop_look(node->loop, &status);
    waiters_look(&node->waiters, status.leader, replica_format(node->replica), now_ns);
    node_look_at_upgrade(node);
    sessions_tick(node->sessions);
    registrar_tick(node->registrar);
    if (node->courier != NULL)
        courier_tick(node->courier);
}

static void after_tick(void *context)
{
    struct node *node = context;

    sessions_after_tick(node->sessions, turns_longest_ns(&node->lobby->turns));
}

static void on_turn(void *context)
{
    struct node *node = context;

    sessions_turn(node->sessions);
    // A new cluster switches before its first write, or with it.
    if (atomic_load(&node->zxid) == 0 && replica_format(node->replica) < format_frozen())
        node_look_at_upgrade(node);
}

static void describe(void *context, struct report *report)
{
    struct node *node = context;
    struct node_facts facts = node_facts(node);
    struct core_loop_status loop;

    core_loop_status(node->loop, &loop);
    node_status_reason(&facts, &loop, report->reason);
    snprintf(report->version, sizeof report->version, "%s", PACKAGE_VERSION);
    memcpy(report->client, node->client, sizeof report->client);
    report->disk_free_bytes = facts.disk_free_bytes;
    report->zxid = atomic_load(&node->zxid);
    report->draining = atomic_load(&node->draining);
    report->disk_full = atomic_load(&node->disk_full);
    report->closed = facts.closed;
    report->busy = sessions_report_busy(node->sessions, turns_longest_ns(&node->lobby->turns));
    report->heir = waiters_wishes(&node->waiters).heir;
    report->wish = waiters_wishes(&node->waiters).format;
    report->release = facts.release;
    memcpy(report->expiries, facts.expiries, sizeof report->expiries);
    report->state = digests_newest(&node->digests);
}

static void on_round_trip(void *context, size_t peer, uint64_t duration_ns)
{
    struct node *node = context;

    histogram_observe(&node->metrics.round_trip[peer], duration_ns);
}

static bool ask_install(void *context, paxos_slot slot)
{
    struct node *node = context;

    return keeper_ask(node->keeper, slot);
}

static void on_install_answered(void *context, bool accepted)
{
    struct node *node = context;

    keeper_answer(node->keeper, accepted);
}

static void on_leader(void *context, bool known)
{
    struct node *node = context;

    node_metrics_note_leader(&node->metrics, known);
}

struct core_loop_ports node_loop_ports(struct node *node)
{
    return (struct core_loop_ports){.context = node,
                                    .tick = on_tick,
                                    .after_tick = after_tick,
                                    .turn = on_turn,
                                    .describe = describe,
                                    .ask_install = ask_install,
                                    .install_answered = on_install_answered,
                                    .round_trip = on_round_trip,
                                    .compare = node_on_digest,
                                    .leader = on_leader};
}
