// SPDX-License-Identifier: Apache-2.0
// Simulates the catch-up thread (server/catchup/catchup_thread.c). It runs the daemon's tasks one
// at a time, with delays in place of the time that a thread and a disk would need.
#include <stdlib.h>

#include "base/memory.h"
#include "server/catchup/catchup_tasks.h"
#include "tests/sim/network.h"
#include "tests/sim/node/node.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/uplink.h"

static void port_send(void *context, uint16_t to, const void *data, size_t length, bool again)
{
    struct node *node = context;
    uint64_t handed = node->handed[to - 1];

    oracle_sent_piece(node, data, length);
    network_send(node->world, node->id, to, PEER_BULK, data, length);
    if (again)
        node->handed[to - 1] = handed;
}

// Fails the run if the checkpoint lacks a command that this node has executed. A simulated cluster
// has only one history, so that must never happen.
static void require_own_history(struct node *node, const struct checkpoint_info *info)
{
    struct view *view;
    bool forgotten = false;

    if (view_open(node->state, &view) != ERROR_OK)
        abort();
    if (view_position(view)->applied <= info->position.applied &&
        (view_is_forgotten(view, &info->executed, &forgotten) != ERROR_OK || forgotten))
        world_fail(node->world, SIM_CORRECTNESS, "forgotten",
                   "node %u has executed what the checkpoint of slot %lu lacks", node->id,
                   info->position.applied);
    view_close(view);
}

// Protects the received file from pruning, and schedules its installation.
static void port_install(void *context, const struct checkpoint_info *info, struct ballot ballot)
{
    struct node *node = context;

    require_own_history(node, info);
    struct paxos_install install = {.position = {.slot = info->position.applied,
                                                 .hash = info->position.hash,
                                                 .log_time_us = info->position.log_time_us,
                                                 .wall_ms = info->position.wall_ms,
                                                 .members = info->position.members},
                                    .ballot = ballot};

    retention_received(&node->retention, info->position.applied);
    world_schedule(node->world, choose_delay(choices_of(node->world), MILLISECOND_NS),
                   (struct event){.kind = EVENT_INSTALL,
                                  .node = node->index,
                                  .run = node->run,
                                  .data = memory_copy(&install, sizeof install)});
}

static paxos_slot port_newest(void *context)
{
    return ((struct node *)context)->retention.newest.position.applied;
}

static void port_renew(void *context, paxos_slot slot)
{
    ((struct node *)context)->renewed = slot;
}

static enum error port_database_space(void *context, uint64_t *bytes)
{
    (void)context;
    *bytes = UINT64_MAX;
    return ERROR_OK;
}

void catchup_thread_start(struct node *node)
{
    struct transfer_settings settings = {.disk = node->disk,
                                         .identity = &node->identity,
                                         .journal = node->journal,
                                         .reserve_bytes = node->world->swarm.reserve,
                                         .entries_max = node->world->swarm.entries_max,
                                         .silence_ns =
                                             node->world->swarm.retransmit_us * MICROSECOND_NS};
    struct transfer_ports ports = {.context = node,
                                   .send = port_send,
                                   .install = port_install,
                                   .newest_checkpoint = port_newest,
                                   .renew = port_renew,
                                   .database_space = port_database_space};

    node->installed_slot = node->renewed = 0;
    node->tasks = catchup_tasks_new(&settings, &ports);
    node->catchup_busy = false;
}

void catchup_thread_stop(struct node *node)
{
    catchup_tasks_free(node->tasks);
    node->tasks = NULL;
}

static void go_on_later(struct node *node, uint64_t rest_ns)
{
    uint64_t delay_ns = choose_delay(choices_of(node->world), node->world->swarm.bulk_ns);

    node->catchup_busy = true;
    world_schedule(node->world, rest_ns + delay_ns,
                   (struct event){.kind = EVENT_TASK, .node = node->index, .run = node->run});
}

static void add(struct node *node, const struct catchup_task *task, const void *data)
{
    if (catchup_tasks_add(node->tasks, task, data) && !node->catchup_busy)
        go_on_later(node, 0);
}

void catchup_on_task(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];
    struct catchup_task *task = catchup_tasks_next(node->tasks);
    uint64_t rest_ns;

    node->catchup_busy = false;
    if (task == NULL)
        return;
    if (task->kind == CATCHUP_LAGGING)
        world_count(world, COUNT_LEARNS);
    enum error error = catchup_tasks_run(node->tasks, task, node_time(node).monotonic_ns, &rest_ns);
    if (error != ERROR_OK)
        node_fatal(node, error);
    else
        go_on_later(node, rest_ns);
}

static struct bulk_link link_to(const struct node *node, uint16_t id)
{
    uint16_t to = (uint16_t)(id - 1);

    return (struct bulk_link){.connection =
                                  network_connection(node->world, node->index, to, PEER_BULK),
                              .busy = uplink_queued(node->world, node->index, to, PEER_BULK) > 0};
}

static void add_lagging(struct node *node, uint16_t to, struct bulk_link link, paxos_slot from)
{
    struct paxos_status status;

    paxos_status(node->paxos, &status);
    add(node,
        &(struct catchup_task){.kind = CATCHUP_LAGGING,
                               .node = to,
                               .bulk = link,
                               .from = from,
                               .ballot = status.ballot,
                               .executed = status.applied},
        NULL);
}

void catchup_lagging(struct node *node, uint16_t to, paxos_slot from)
{
    add_lagging(node, to, link_to(node, to), from);
}

// Names a connection that no other task has named.
void catchup_force(struct node *node, uint16_t to, paxos_slot from)
{
    add_lagging(node, to, (struct bulk_link){.connection = ~node->world->now_ns}, from);
}

void catchup_receive(struct node *node, uint16_t from, const void *data, size_t length)
{
    add(node,
        &(struct catchup_task){.kind = CATCHUP_RECEIVE,
                               .node = from,
                               .bulk = link_to(node, from),
                               .executed = node->status.applied,
                               .length = length},
        data);
}

void catchup_tick(struct node *node)
{
    add(node, &(struct catchup_task){.kind = CATCHUP_TICK}, NULL);
}

void catchup_on_install(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];

    const struct paxos_install *install = event->data;

    if (!retention_ask(&node->retention, install->position.slot))
        return; // a newer checkpoint replaced it, so the file may be gone
    bool accepted = replica_install(node->replica, install, node_time(node));
    retention_answer(&node->retention, accepted);
    if (accepted) {
        world_count(world, COUNT_INSTALLS);
        node->installed_slot = install->position.slot;
    }
    node_stepped(node);
    node_wake(node);
}
