// SPDX-License-Identifier: Apache-2.0
// Simulates the journal thread (server/replication/journal_writer.c) with the daemon's flush groups
// and journal. A group is written at the moment when its flush ends. A crash before that writes a
// random part of it.
#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"
#include "storage/durable/journal_format.h"
#include "tests/sim/node/node.h"
#include "tests/sim/checks/oracle.h"

// Small limits, so that there are many groups.
enum { GROUP_RECORDS = JOURNAL_GROUP_RECORDS_MAX / 4, GROUP_BYTES = 64 << 10 };

static uint64_t duration(struct node *node)
{
    struct world *world = node->world;
    uint64_t delay_ns = world_work_ns(world, world->swarm.flush_ns);

    if (!world->healing && choose_chance(choices_of(world), world->swarm.slow_flush)) {
        world_count(world, COUNT_SLOW_FLUSHES);
        delay_ns += choose_delay(choices_of(world), 300 * MILLISECOND_NS);
    }
    return delay_ns + world->swarm.flush_least_ns;
}

static void end_later(struct node *node, uint64_t delay_ns)
{
    world_schedule(node->world, delay_ns,
                   (struct event){.kind = EVENT_FLUSH_END,
                                  .node = node->index,
                                  .run = node->run,
                                  .a = ++node->flush.number});
}

static void start_next(struct node *node)
{
    if (node->flush.group.count > 0 || fifo_empty(&node->flush.jobs))
        return;
    flush_group_take(&node->flush.group, &node->flush.jobs, GROUP_RECORDS, GROUP_BYTES);
    end_later(node, duration(node));
}

void flush_unstick(struct node *node)
{
    node->stuck_until_ns = 0;
    if (node->flush.group.count > 0)
        end_later(node, duration(node));
}

// The daemon's segments hold any step. A small one may not, for example if a node catches up.
static bool outgrows(const struct world *world, const struct paxos_output *output)
{
    if (world->swarm.segment_bytes != SMALL_SEGMENT_BYTES)
        return false;
    uint64_t body = journal_group_body(output->records, output->record_count);
    return journal_group_sectors(output->record_count, body) * JOURNAL_SECTOR >
           SMALL_SEGMENT_BYTES - JOURNAL_HEADER_BYTES;
}

void flush_persist(struct node *node, const struct paxos_output *output)
{
    node->world->outgrown |= outgrows(node->world, output);
    if (node->world->outgrown)
        return;
    fifo_push(&node->flush.jobs, &flush_job_new(output)->link);
    start_next(node);
}

// Writes the group in flight to the journal, and applies its records to `shadow`.
static enum error write_group(struct node *node, struct shadow *shadow)
{
    const struct flush_group *group = &node->flush.group;

    for (size_t i = 0; i < group->count; i++) {
        if (!shadow_record(shadow, &group->records[i]))
            world_fail(node->world, SIM_CORRECTNESS, "records",
                       "node %u: a record of type %u does not fit the records before it", node->id,
                       group->records[i].type);
    }
    return journal_append(node->journal, group->records, group->count, &group->scalars);
}

static void remember_torn(struct node *node)
{
    if (!node->has_torn)
        shadow_copy(&node->torn, &node->shadow);
    node->has_torn = true;
}

void flush_on_end(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];
    uint64_t persist_sequence = node->flush.group.persist_sequence;

    if (event->a != node->flush.number)
        return;
    if (node->stuck_until_ns > world->now_ns) {
        end_later(node, node->stuck_until_ns - world->now_ns);
        return;
    }
    remember_torn(node);
    enum error error = write_group(node, &node->torn);
    if (error != ERROR_OK) {
        flush_group_clear(&node->flush.group);
        node_fatal(node, error);
        return;
    }
    node->has_torn = false;
    shadow_copy(&node->shadow, &node->torn);
    flush_group_clear(&node->flush.group);
    world_schedule(
        world, choose_delay(choices_of(world), 20 * MICROSECOND_NS),
        (struct event){
            .kind = EVENT_PERSISTED, .node = node->index, .run = node->run, .a = persist_sequence});
    start_next(node);
}

void flush_on_persisted(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];

    if (event->a <= node->flush.reached)
        return;
    node->flush.reached = event->a;
    replica_persisted(node->replica, event->a, node_time(node));
    node_stepped(node);
    node_wake(node);
}

void flush_abandon(struct node *node)
{
    enum { OPERATIONS = 6 };
    struct choice_stream *choices = choices_of(node->world);

    if (node->flush.group.count > 0) {
        uint32_t reached = choose(choices, OPERATIONS);
        if (reached > 0) {
            world_count(node->world, COUNT_TORN_FLUSHES);
            disk_fake_fail(node->disk, reached + 1, ERROR_IO, true);
            remember_torn(node);
            write_group(node, &node->torn);
            disk_fake_fail(node->disk, 0, ERROR_OK, false);
        }
    }
    flush_group_deinit(&node->flush.group);
    flush_jobs_free(&node->flush.jobs);
    node->flush.reached = 0;
}
