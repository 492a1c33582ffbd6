// SPDX-License-Identifier: Apache-2.0
// Paxos cores connected in memory: see the header. Executing an entry asserts that no node has
// executed a different entry at that slot.
#include "tests/lib/paxos_cluster.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"

enum { HEARTBEAT_US = 100000, RETRANSMIT_US = 50000 };

static struct cluster_node *node_of(struct cluster *cluster, uint16_t node)
{
    return &cluster->nodes[node - 1];
}

static bool works(const struct cluster_node *node)
{
    return node->paxos != NULL && node->fault == PAXOS_NO_FAULT;
}

static uint64_t next_random(struct cluster *cluster)
{
    cluster->random = cluster->random * 6364136223846793005u + 1442695040888963407u;
    return cluster->random >> 20;
}

static struct paxos *new_core(const struct cluster *cluster, uint16_t node, uint64_t boot)
{
    struct paxos_config config = {.node = node,
                                  .boot = boot,
                                  .initial_members = cluster->initial_members,
                                  .window = cluster->window,
                                  .retain = cluster->retain,
                                  .heartbeat_us = HEARTBEAT_US,
                                  .retransmit_us = RETRANSMIT_US};

    for (size_t i = 0; i < cluster->count; i++)
        config.spares.node[config.spares.count++] = (uint16_t)(i + 1);
    return paxos_new(&config);
}

struct cluster *cluster_new(size_t count)
{
    return cluster_new_of(count, count);
}

struct cluster *cluster_new_of(size_t count, size_t voters)
{
    struct cluster *cluster = memory_zalloc(sizeof *cluster);

    cluster->count = count;
    cluster->random = 7;
    cluster->initial_members = (struct paxos_members){.epoch = 1, .count = (uint8_t)voters};
    for (uint16_t i = 0; i < voters; i++)
        cluster->initial_members.node[i] = i + 1;
    for (uint16_t i = 1; i <= count; i++) {
        node_of(cluster, i)->boot = 1;
        node_of(cluster, i)->paxos = new_core(cluster, i, 1);
    }
    return cluster;
}

void cluster_free(struct cluster *cluster)
{
    for (; cluster->queue_count > 0; cluster->queue_count--)
        free(cluster->queue[cluster->queue_first++ % CLUSTER_QUEUE].data);
    for (size_t i = 0; i < cluster->count; i++) {
        struct cluster_node *node = &cluster->nodes[i];
        ASSERT(node->fault == PAXOS_NO_FAULT || cluster->forgets);
        for (size_t j = 0; j < node->disk_count; j++)
            blob_unref(node->disk[j].entry.value);
        free(node->disk);
        free(node->disk_sequence);
        free(node->disk_decided);
        paxos_free(node->paxos);
    }
    free(cluster);
}

static void keep_records(struct cluster_node *node)
{
    for (size_t i = 0; i < node->output.record_count; i++) {
        if (node->disk_count == node->disk_capacity) {
            node->disk_capacity = node->disk_capacity * 2 + 64;
            node->disk = memory_realloc(node->disk, node->disk_capacity * sizeof *node->disk);
            node->disk_sequence =
                memory_realloc(node->disk_sequence, node->disk_capacity * sizeof(uint64_t));
            node->disk_decided =
                memory_realloc(node->disk_decided, node->disk_capacity * sizeof(paxos_slot));
        }
        struct paxos_record *record = &node->disk[node->disk_count];
        *record = node->output.records[i];
        if (record->type == RECORD_APPEND)
            blob_ref(record->entry.value);
        node->disk_decided[node->disk_count] = node->output.scalars.decided;
        node->disk_sequence[node->disk_count++] = node->output.persist_sequence;
    }
}

static const struct entry *entry_of(const void *context, paxos_slot slot)
{
    return paxos_entry(context, slot);
}

// Returns whether the message uses the heartbeat connection.
static bool is_heartbeat(const struct paxos_message *message)
{
    return message->type == MESSAGE_HEARTBEAT || message->type == MESSAGE_HEARTBEAT_REPLY ||
           message->type == MESSAGE_HEALTH || message->type == MESSAGE_TRIP;
}

// Returns the arrival time of a message that is sent now, and marks the link as busy until then.
static uint64_t arrival_us(struct cluster *cluster, const struct paxos_message *message,
                           size_t length)
{
    uint64_t *busy_us = &cluster->busy_us[message->from][message->to];

    if (cluster->rate == 0 || is_heartbeat(message))
        return cluster->now_us;
    if (*busy_us < cluster->now_us)
        *busy_us = cluster->now_us;
    return *busy_us += length / cluster->rate;
}

static void post(struct cluster *cluster, const struct cluster_node *node,
                 const struct paxos_message *message)
{
    struct buffer bytes = {0};

    if (cluster->cut[message->from][message->to] ||
        (cluster->mute == message->from && !is_heartbeat(message)))
        return;
    ASSERT(cluster->queue_count < CLUSTER_QUEUE);
    paxos_message_encode(&bytes, message, entry_of, node->paxos);
    size_t at = (cluster->queue_first + cluster->queue_count++) % CLUSTER_QUEUE;
    cluster->queue[at].data = bytes.data;
    cluster->queue[at].length = bytes.length;
    cluster->queue[at].from = message->from;
    cluster->queue[at].to = message->to;
    cluster->queue[at].due_us = arrival_us(cluster, message, bytes.length) +
                                cluster->delay_ms[message->from][message->to] * (uint64_t)1000;
    if (message->type == MESSAGE_LEARN)
        cluster->taught_bytes += bytes.length;
}

static void note_members(struct cluster *cluster, const struct entry *entry)
{
    struct paxos_members members = {.epoch = entry->epoch + 1};

    ASSERT(paxos_members_read(entry->value->data, entry->value->length, &members));
    ASSERT(entry->epoch < CLUSTER_EPOCHS_MAX);
    cluster->ends[entry->epoch] = entry->slot;
    cluster->members[entry->epoch] = members;
}

// Returns the voters that decide the slot after `slot`.
static struct paxos_members members_behind(const struct cluster *cluster, paxos_slot slot)
{
    struct paxos_members members = cluster->initial_members;

    while (cluster->ends[members.epoch] != 0 && cluster->ends[members.epoch] <= slot)
        members = cluster->members[members.epoch];
    return members;
}

static void execute(struct cluster *cluster, struct cluster_node *node)
{
    if (node->applied == node->apply_issued)
        node->apply_began_us = cluster->now_us;
    if (node->output.install != 0) {
        ASSERT(node->output.install == node->checkpoint.slot);
        node->apply_issued = node->output.install;
    }
    for (paxos_slot slot = node->output.apply_from; slot != 0 && slot <= node->output.apply_to;
         slot++) {
        struct hash128 hash = paxos_entry(node->paxos, slot)->hash;
        struct hash128 *known = &cluster->executed[slot];
        ASSERT(slot == node->apply_issued + 1 && slot < CLUSTER_SLOTS_MAX);
        if (known->low == 0 && known->high == 0)
            *known = hash;
        ASSERT(hash128_equal(*known, hash) || cluster->forgets);
        if (paxos_entry(node->paxos, slot)->type == ENTRY_MEMBERS)
            note_members(cluster, paxos_entry(node->paxos, slot));
        node->apply_issued = slot;
    }
}

static void start_flush(const struct cluster *cluster, struct cluster_node *node)
{
    if (node->flushing != 0 || node->persist_done == node->persist_issued)
        return;
    node->flushing = node->persist_issued;
    node->flush_began_us = cluster->now_us;
}

void cluster_step(struct cluster *cluster, uint16_t id, struct paxos_input input)
{
    struct cluster_node *node = node_of(cluster, id);

    if (!works(node))
        return;
    input.now_us = cluster->now_us;
    input.wall_ms = 1000000 + cluster->now_us / 1000;
    input.random = next_random(cluster);
    paxos_step(node->paxos, &input, &node->output);
    node->fault = node->output.fault;
    if (!works(node))
        return;
    if (node->output.record_count > 0) {
        node->persist_issued = node->output.persist_sequence;
        start_flush(cluster, node);
    }
    for (size_t i = 0; i < node->output.lagging_count; i++) {
        const struct paxos_lagging *lagging = &node->output.lagging[i];
        if (!works(node_of(cluster, lagging->node)))
            continue;
        node->lagging = lagging->node;
        node->lagging_from = lagging->from;
    }
    keep_records(node);
    for (size_t i = 0; i < node->output.message_count; i++)
        post(cluster, node, &node->output.messages[i]);
    for (size_t i = 0; i < node->output.read_count; i++) {
        node->reads_answered++;
        node->read_slot = node->output.reads[i].slot;
    }
    execute(cluster, node);
}

static void end_flush(struct cluster *cluster, uint16_t id)
{
    struct cluster_node *node = node_of(cluster, id);

    node->persist_done = node->flushing;
    node->flushing = 0;
    node->flush_took_us = cluster->now_us - node->flush_began_us + 1;
    start_flush(cluster, node);
    cluster_step(
        cluster, id,
        (struct paxos_input){.type = PAXOS_PERSISTED, .persist_sequence = node->persist_done});
}

void cluster_flush(struct cluster *cluster, uint16_t id)
{
    struct cluster_node *node = node_of(cluster, id);

    while (node->persist_done < node->persist_issued) {
        node->flushing = node->persist_issued;
        end_flush(cluster, id);
    }
}

static bool finish_local(struct cluster *cluster)
{
    bool any = false;

    for (uint16_t i = 1; i <= cluster->count; i++) {
        struct cluster_node *node = node_of(cluster, i);
        if (!works(node))
            continue;
        if (!node->slow_disk && node->flushing != 0 &&
            cluster->now_us >= node->flush_began_us + node->flush_ms * (uint64_t)1000) {
            end_flush(cluster, i);
            any = true;
        }
        if (!node->slow_apply && node->applied < node->apply_issued) {
            node->applied = node->apply_issued;
            cluster_step(cluster, i,
                         (struct paxos_input){.type = PAXOS_APPLIED, .slot = node->applied});
            any = true;
        }
    }
    return any;
}

// Moves the first message that is due to the front of the queue. Returns false if there is none.
static bool find_arrived(struct cluster *cluster)
{
    for (size_t i = 0; i < cluster->queue_count; i++) {
        size_t at = (cluster->queue_first + i) % CLUSTER_QUEUE;
        if (cluster->queue[at].due_us > cluster->now_us ||
            cluster->stalled_us[cluster->queue[at].from][cluster->queue[at].to] > cluster->now_us)
            continue;
        struct cluster_packet packet = cluster->queue[at];
        for (; i > 0; i--)
            cluster->queue[(cluster->queue_first + i) % CLUSTER_QUEUE] =
                cluster->queue[(cluster->queue_first + i - 1) % CLUSTER_QUEUE];
        cluster->queue[cluster->queue_first % CLUSTER_QUEUE] = packet;
        return true;
    }
    return false;
}

static bool deliver_one(struct cluster *cluster)
{
    struct paxos_message message;

    if (!find_arrived(cluster))
        return false;
    size_t at = cluster->queue_first++ % CLUSTER_QUEUE;
    cluster->queue_count--;
    uint16_t to = cluster->queue[at].to;
    enum error error =
        paxos_message_decode(cluster->queue[at].data, cluster->queue[at].length, &message);
    ASSERT(error == ERROR_OK);
    if (!cluster->cut[message.from][to])
        cluster_step(cluster, to, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &message});
    paxos_message_release(&message);
    free(cluster->queue[at].data);
    return true;
}

void cluster_settle(struct cluster *cluster)
{
    while (finish_local(cluster) || deliver_one(cluster))
        ;
}

static void tick(struct cluster *cluster, uint16_t id)
{
    const struct cluster_node *node = node_of(cluster, id);
    struct paxos_health health = {.flush = {.usual_us = node->flush_took_us},
                                  .execute = {.usual_us = node->applied > 0}};

    if (node->flushing != 0)
        health.flush.waiting_us = cluster->now_us - node->flush_began_us;
    if (node->applied < node->apply_issued)
        health.execute.waiting_us = cluster->now_us - node->apply_began_us;
    cluster_step(cluster, id, (struct paxos_input){.type = PAXOS_HEALTH, .health = health});
    cluster_step(cluster, id, (struct paxos_input){.type = PAXOS_TICK});
}

void cluster_run_ms(struct cluster *cluster, unsigned ms)
{
    for (; ms > 0; ms--) {
        cluster->now_us += 1000;
        for (uint16_t i = 1; i <= cluster->count; i++)
            tick(cluster, i);
        cluster_settle(cluster);
    }
}

uint16_t cluster_leader(const struct cluster *cluster)
{
    struct ballot best = {0};
    uint16_t leader = 0;

    for (uint16_t i = 1; i <= cluster->count; i++) {
        struct paxos_status status;
        if (cluster->nodes[i - 1].paxos == NULL)
            continue;
        paxos_status(cluster->nodes[i - 1].paxos, &status);
        if (status.serving && ballot_compare(status.ballot, best) > 0) {
            best = status.ballot;
            leader = i;
        }
    }
    return leader;
}

uint16_t cluster_elect(struct cluster *cluster)
{
    for (uint16_t i = 1; i <= cluster->count; i++)
        cluster_step(cluster, i, (struct paxos_input){.type = PAXOS_START});
    for (int i = 0; i < 2000 && cluster_leader(cluster) == 0; i++)
        cluster_run_ms(cluster, 1);
    return cluster_leader(cluster);
}

paxos_slot cluster_propose(struct cluster *cluster, uint16_t node, const char *value)
{
    struct blob *blob = blob_copy(value, strlen(value));

    cluster_step(cluster, node, (struct paxos_input){.type = PAXOS_PROPOSE, .value = blob});
    blob_unref(blob);
    return node_of(cluster, node)->output.proposed;
}

void cluster_install(struct cluster *cluster, uint16_t id, uint16_t from)
{
    struct cluster_node *giver = node_of(cluster, from);
    const struct entry *entry = paxos_entry(giver->paxos, giver->applied);
    struct paxos_status status;

    paxos_status(giver->paxos, &status);
    struct paxos_install install = {.position = {.slot = entry->slot,
                                                 .hash = entry->hash,
                                                 .log_time_us = entry->log_time_us,
                                                 .wall_ms = entry->wall_ms,
                                                 .members = members_behind(cluster, entry->slot)},
                                    .ballot = status.ballot};
    node_of(cluster, id)->checkpoint = install.position;
    cluster_step(cluster, id, (struct paxos_input){.type = PAXOS_INSTALL, .install = &install});
}

const struct entry *cluster_written(const struct cluster *cluster, uint16_t id, paxos_slot slot)
{
    const struct cluster_node *node = &cluster->nodes[id - 1];

    for (size_t i = node->disk_count; i > 0; i--) {
        const struct paxos_record *record = &node->disk[i - 1];
        if (record->type == RECORD_APPEND && record->entry.slot == slot)
            return &record->entry;
    }
    return NULL;
}

void cluster_teach(struct cluster *cluster, uint16_t id, size_t most)
{
    struct cluster_node *node = node_of(cluster, id);
    struct entry entries[MESSAGE_ENTRIES_MAX];
    struct paxos_message learn = {
        .type = MESSAGE_LEARN, .epoch = 1, .from = id, .to = node->lagging, .entries = entries};
    struct paxos_status status;

    if (node->lagging == 0 || !works(node))
        return;
    paxos_status(node->paxos, &status);
    for (paxos_slot slot = node->lagging_from; slot <= status.applied && learn.entry_count < most &&
                                               learn.entry_count < MESSAGE_ENTRIES_MAX;
         slot++)
        entries[learn.entry_count++] = *cluster_written(cluster, id, slot);
    node->lagging = 0;
    if (learn.entry_count == 0)
        return;
    learn.ballot = status.ballot;
    learn.slot = entries[0].slot - 1;
    learn.hash = entries[0].prev_hash;
    cluster_step(cluster, learn.to, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &learn});
}

size_t cluster_durable(const struct cluster *cluster, uint16_t id)
{
    const struct cluster_node *node = &cluster->nodes[id - 1];
    size_t count = node->disk_count;

    while (count > 0 && node->disk_sequence[count - 1] > node->persist_done)
        count--;
    return count;
}

void cluster_put_back(struct cluster *cluster, uint16_t id, size_t records)
{
    struct cluster_node *node = node_of(cluster, id);

    ASSERT(node->paxos == NULL && records <= node->disk_count);
    while (node->disk_count > records)
        blob_unref(node->disk[--node->disk_count].entry.value);
    cluster->forgets = true;
}

void cluster_kill(struct cluster *cluster, uint16_t id)
{
    struct cluster_node *node = node_of(cluster, id);
    size_t durable = cluster_durable(cluster, id);

    while (node->disk_count > durable)
        blob_unref(node->disk[--node->disk_count].entry.value);
    paxos_free(node->paxos);
    node->paxos = NULL;
    for (uint16_t i = 1; i <= cluster->count; i++)
        cluster_step(cluster, i, (struct paxos_input){.type = PAXOS_PEER_DOWN, .node = id});
}

struct paxos *cluster_recover(struct cluster *cluster, uint16_t id, size_t records,
                              paxos_slot *executed)
{
    struct cluster_node *node = node_of(cluster, id);
    struct paxos *paxos = new_core(cluster, id, ++node->boot);
    struct paxos_scalars scalars = {.epoch = 1};
    struct failure failure = {0};
    paxos_slot from, to;

    *executed = node->checkpoint.slot;
    ASSERT(paxos_recover_start(paxos, &scalars, &node->checkpoint, &failure) == ERROR_OK);
    for (size_t i = 0; i < records; i++)
        ASSERT(paxos_recover_record(paxos, &node->disk[i], &failure) == ERROR_OK);
    paxos_slot decided = records > 0 ? node->disk_decided[records - 1] : 0;
    ASSERT(paxos_recover_group(paxos, decided, &from, &to, &failure) == ERROR_OK);
    if (from != 0) {
        paxos_recover_applied(paxos, to);
        *executed = to;
    }
    ASSERT(paxos_recover_end(paxos, &failure) == ERROR_OK);
    return paxos;
}

void cluster_restart(struct cluster *cluster, uint16_t id)
{
    struct cluster_node *node = node_of(cluster, id);

    node->fault = PAXOS_NO_FAULT;
    node->paxos = cluster_recover(cluster, id, node->disk_count, &node->applied);
    node->apply_issued = node->applied;
    node->persist_issued = node->persist_done = node->flushing = 0;
    node->flush_took_us = node->flush_ms * (uint64_t)1000; // a node flushes once at startup
    for (size_t i = 0; i < node->disk_count; i++)
        node->disk_sequence[i] = 0;
    cluster_step(cluster, id, (struct paxos_input){.type = PAXOS_START});
}

bool cluster_change(struct cluster *cluster, uint16_t leader, struct paxos_members members)
{
    struct paxos_change change = {.members = members, .slot = node_of(cluster, leader)->applied};

    cluster_step(cluster, leader, (struct paxos_input){.type = PAXOS_CHANGE, .change = &change});
    return !node_of(cluster, leader)->output.refused;
}

void cluster_cut(struct cluster *cluster, uint16_t a, uint16_t b, bool cut)
{
    cluster->cut[a][b] = cluster->cut[b][a] = cut;
}

bool cluster_executed(const struct cluster *cluster, paxos_slot slot)
{
    for (size_t i = 0; i < cluster->count; i++) {
        if (cluster->nodes[i].paxos != NULL && cluster->nodes[i].applied < slot)
            return false;
    }
    return true;
}
