// SPDX-License-Identifier: Apache-2.0
// Callbacks (ports) for the parts that also run in the simulator or in unit tests, which supply
// their own. All other parts are called directly.
#include "server/host/fatal.h"
#include "server/host/memory_limit.h"
#include "server/node/node_parts.h"
#include "server/sessions/expiry_log.h"

// ---- Ports of the replica ----------------------------------------------------------------------

static void persist(void *context, const struct paxos_output *output)
{
    struct node *node = context;

    journal_writer_persist(node->writer, output);
}

static void send_heartbeat(void *context, uint16_t to, const void *data, size_t length)
{
    node_peers_send(context, to, PEER_HEARTBEAT, data, length);
}

static void send_frame(void *context, uint16_t to, const void *data, size_t length)
{
    node_peers_send(context, to, PEER_CONTROL, data, length);
}

static void catch_up(void *context, uint16_t to, paxos_slot from)
{
    struct node *node = context;
    const struct paxos_status *status = replica_status(node->replica);
    struct catchup_task lagging = {.kind = CATCHUP_LAGGING,
                                   .node = to,
                                   .bulk = node_peers_bulk_link(node, to),
                                   .from = from,
                                   .ballot = status->ballot,
                                   .executed = status->applied};

    if (!node_is_alone(node))
        catchup_thread_add(node->catchup, &lagging, NULL);
}

static void fault(void *context, enum paxos_fault what)
{
    (void)context;
    if (what == PAXOS_OTHERS_FORGOT)
        fatal_exit_with_action(
            "this node holds writes that the other nodes have lost", ERROR_CORRUPT,
            "keep this data directory: it may have the only copy of these writes. Another node "
            "runs from an older copy of its directory, or its disk has lost confirmed writes; "
            "docs/troubleshooting.md, The other nodes have lost writes");
    fatal_exit(what == PAXOS_DECIDED_MISSING
                   ? "a decided entry is missing from the logs of a quorum"
                   : "the log of another node contradicts the log of this node",
               ERROR_CORRUPT);
}

struct replica_ports node_replica_ports(struct node *node)
{
    return (struct replica_ports){.context = node,
                                  .persist = persist,
                                  .apply = node_apply_entry,
                                  .install = node_apply_checkpoint,
                                  .send_heartbeat = send_heartbeat,
                                  .send = send_frame,
                                  .catch_up = catch_up,
                                  .fault = fault};
}

// ---- Ports of session expiry --------------------------------------------------------------------

static void get_status(void *context, struct paxos_status *status)
{
    struct node *node = context;

    *status = *replica_status(node->replica);
}

static void barrier(void *context, struct read_wait *read)
{
    struct node *node = context;

    core_loop_read(node->loop, read);
}

static void wake(void *context)
{
    struct node *node = context;

    core_loop_wake_sessions(node->loop);
}

static void expired(void *context, const struct session_info *session, uint32_t ephemerals,
                    uint64_t zxid)
{
    struct node *node = context;

    counter_add(&node->metrics.expirations, 1);
    expiry_log(node->live, session, ephemerals, zxid);
}

struct session_expiry_ports node_session_ports(struct node *node)
{
    return (struct session_expiry_ports){.context = node,
                                         .get_status = get_status,
                                         .send = send_heartbeat,
                                         .submit = node_submit,
                                         .barrier = barrier,
                                         .wake = wake,
                                         .expired = expired};
}

struct departures_ports node_departures_ports(struct node *node)
{
    return (struct departures_ports){.context = node, .submit = node_submit, .wake = wake};
}

// ---- Ports of the catch-up thread --------------------------------------------------------------

static void send_bulk(void *context, uint16_t to, const void *data, size_t length, bool again)
{
    struct node *node = context;

    core_loop_send_bulk(node->loop, to, data, length, again);
}

// Exits if the checkpoint lacks commands that this node has executed. The core cannot detect that,
// because a checkpoint does not say which log it continues.
static void require_own_history(struct node *node, const struct checkpoint_info *info)
{
    struct live_view live;
    bool forgotten = false;

    if (live_acquire(node->live, &live) != ERROR_OK)
        fatal_exit("the database could not be read", ERROR_IO);
    enum error error = view_position(live.view)->applied <= info->position.applied
                           ? view_is_forgotten(live.view, &info->executed, &forgotten)
                           : ERROR_OK;
    live_release(node->live, &live);
    if (error != ERROR_OK)
        fatal_exit("the database could not be read", error);
    if (forgotten)
        fault(node, PAXOS_OTHERS_FORGOT);
}

// Storage maintenance must learn of the file before the core does, so that it does not delete the
// file.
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
    maintenance_keep(node->maintenance, info->position.applied);
    if (checkpoint_find(node->disk, info->position.applied, &file) == ERROR_OK)
        core_loop_install(node->loop, &received);
}

static paxos_slot newest_checkpoint(void *context)
{
    struct node *node = context;

    return maintenance_newest(node->maintenance);
}

static void renew_checkpoint(void *context, paxos_slot slot)
{
    struct node *node = context;

    maintenance_renew(node->maintenance, slot);
}

static enum error database_space(void *context, uint64_t *bytes)
{
    struct node *node = context;
    struct state_room room;
    enum error error = installer_room(&node->installer, bytes);

    if (error == ERROR_OK)
        error = live_room(node->live, 0, &room);
    if (error != ERROR_OK || !room.in_memory)
        return error;
    uint64_t left = memory_left("", room.allocated_bytes);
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
                                   .database_space = database_space};
}

// ---- Ports of member registration ---------------------------------------------------------------

static bool leads(void *context)
{
    struct node *node = context;

    return core_loop_serving(node->loop);
}

struct registration_ports node_registration_ports(struct node *node)
{
    return (struct registration_ports){.context = node, .submit = node_submit, .leads = leads};
}

// ---- Ports of voter changes ---------------------------------------------------------------------

static void read_members(void *context, struct node_status *status)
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

    registration_dismiss(node->registration, member);
}

struct voter_change_ports node_voter_change_ports(struct node *node)
{
    return (struct voter_change_ports){.context = node,
                                       .live = node->live,
                                       .leads = leads,
                                       .status = read_members,
                                       .change = change_members,
                                       .dismiss = dismiss};
}
