// SPDX-License-Identifier: Apache-2.0
// The requests of ordinary clients. Each command has a unique number in its data or its key, so the
// log shows which commands were decided, how often and when.
#include "tests/sim/clients/workload.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"
#include "storage/view/sessions.h"
#include "tests/sim/epochs.h"
#include "tests/sim/node/node_sessions.h"
#include "tests/sim/faults.h"
#include "tests/sim/clients/user_client.h"
#include "tests/sim/clients/session_client.h"
#include "tests/sim/checks/model_counter.h"
#include "tests/sim/network.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/clients/tenant.h"

enum {
    PATH_BYTES = 32,
    FILLER_MAX = 120,
    KEY_RETENTION_S = 100000,
    KEY_CAPACITY = 100000,
    OPS_MAX = 4,
    SPARES = PAXOS_WINDOW + 200,
};

// Time between the commands of a burst, so that each can get its own slot.
#define FLOOD_NS (40 * MICROSECOND_NS)

// The clients after the first swarm.clients are spares: each sends a single request on demand.
struct client {
    uint32_t index;
    bool busy;
    bool spare;
    size_t operation; // index of its operation, while it is busy
    struct node *at;  // the node for the request; NULL: a random one
    struct session_client session_client;
    struct user_client user_client;
};

struct workload {
    struct client *clients;
    struct history history;
    bool finishing;
    uint64_t numbers;
};

// One attempt of an operation at one node.
struct request {
    struct submission submission;
    struct submission ticket;
    struct read_wait read;
    struct read_wait renewal;
    struct node *node;
    struct client *client;
};

static void probe(struct world *world, uint32_t key);

static struct operation *operation_of(struct world *world, const struct client *client)
{
    return &world->workload->history.operations[client->operation];
}

static void client_later(struct world *world, const struct client *client, uint64_t mean_ns)
{
    world_schedule(world, choose_delay(&world->choices, mean_ns),
                   (struct event){.kind = EVENT_CLIENT, .node = NODE_NONE, .a = client->index});
}

uint64_t workload_number(struct world *world)
{
    return ++world->workload->numbers;
}

// ---- Commands ----------------------------------------------------------------------------------

struct text {
    char path[PATH_BYTES];
    uint8_t data[8 + FILLER_MAX];
    uint8_t *large; // owned; NULL if `data` is large enough
};

static struct op make_op(struct text *text, enum op_type type, const char *prefix, uint32_t number)
{
    snprintf(text->path, sizeof text->path, "/%s%u", prefix, number);
    return (struct op){.type = (uint8_t)type,
                       .kind = ZNODE_PERSISTENT,
                       .path = text->path,
                       .path_length = strlen(text->path),
                       .version = -1};
}

// The data begins with a unique number.
static struct op with_data(struct world *world, struct op op, struct text *text)
{
    size_t length = 8 + choose(&world->choices, world->swarm.floods > 0 ? 1 : FILLER_MAX);
    uint8_t *data = text->data;

    if (world->swarm.large > 0 && world->now_ns >= world->swarm.large_from_ns &&
        choose_chance(&world->choices, world->swarm.large)) {
        length += choose(&world->choices, WORKLOAD_LARGE_MAX - FILLER_MAX);
        data = text->large = memory_alloc(length);
    }
    bytes_put_u64(data, ++world->workload->numbers);
    memset(data + 8, (int)(world->workload->numbers & 0xff), length - 8);
    op.data = data;
    op.data_length = length;
    return op;
}

// Uses a name that a sequential create may generate later, or already has.
static void take_name(const struct world *world, struct op *op, struct text *text)
{
    uint32_t number = (uint32_t)(world->workload->numbers / 4 % 1000);

    snprintf(text->path + op->path_length, sizeof text->path - op->path_length, "%010" PRIu32,
             number);
    op->path_length = strlen(text->path);
    op->flags = OP_PARENTS;
}

// Starts a kept history for a register. There are fewer registers than the limit on histories. This
// command has one operation and no data, so only its key makes it unique.
static struct op keep_history(struct operation *operation, struct text *text)
{
    operation->keyed = true;
    return make_op(text, OP_HISTORY_KEEP, "k", operation->key);
}

// Increments a counter that all clients share.
static struct op add_one(struct text *text, const char *name)
{
    struct op op = make_op(text, OP_PUT, name, 0);

    op.flags = OP_ADDS;
    op.data = (const uint8_t *)"1";
    op.data_length = 1;
    return op;
}

// Stores a number with a line end and increments it, which succeeds only since format 20. Only its
// key makes this command unique. The rule does not depend on timing, so few seeds need to try it.
static uint32_t add_to_line(struct operation *operation, struct op ops[OPS_MAX],
                            struct text texts[OPS_MAX])
{
    operation->keyed = true;
    ops[0] = make_op(&texts[0], OP_PUT, "line", 0);
    ops[0].data = (const uint8_t *)COUNTER_LINE;
    ops[0].data_length = strlen(COUNTER_LINE);
    ops[1] = add_one(&texts[1], "line");
    return 2;
}

static uint32_t make_ops(struct world *world, struct operation *operation, struct op ops[OPS_MAX],
                         struct text texts[OPS_MAX])
{
    uint32_t kind = choose(&world->choices, 10);
    uint32_t key = operation->key;

    operation->writes = kind < 4 || (kind >= 6 && kind <= 8);

    if (kind < 4) {
        ops[0] = with_data(world, make_op(&texts[0], OP_PUT, "k", key), &texts[0]);
        operation->value = world->workload->numbers;
        return 1;
    }
    if (kind < 6) {
        ops[0] = with_data(world, make_op(&texts[0], OP_CREATE, "s/n", key), &texts[0]);
        ops[0].flags = OP_SEQUENTIAL | OP_PARENTS;
        if (kind == 5 && world->workload->numbers % 4 == 0)
            take_name(world, &ops[0], &texts[0]);
        return 1;
    }
    if (kind < 8) {
        ops[0] = with_data(world, make_op(&texts[0], OP_SET, "k", key), &texts[0]);
        operation->value = world->workload->numbers;
        ops[0].version = (int32_t)choose(&world->choices, 4) - 1;
        return 1;
    }
    if (kind == 9 && world->workload->numbers % 4 == 0) {
        ops[0] = keep_history(operation, &texts[0]);
        return 1;
    }
    if (kind == 9 && world->workload->numbers % 4 == 1 && world->seed % 8 == 3)
        return add_to_line(operation, ops, texts);
    ops[0] = make_op(&texts[0], kind == 8 ? OP_DELETE : OP_CHECK, "k", key);
    ops[1] = with_data(world, make_op(&texts[1], OP_PUT, "m", key), &texts[1]);
    ops[2] = with_data(world, make_op(&texts[2], OP_CREATE, "s/m", key), &texts[2]);
    ops[2].flags = OP_SEQUENTIAL | OP_PARENTS;
    ops[3] = add_one(&texts[3], "sum");
    return 4;
}

void workload_key(struct world *world, struct command *command, uint8_t key[8])
{
    bytes_put_u64(key, workload_number(world));
    command->key = key;
    command->key_length = 8;
    command->identity = hash128(key, 8, 1);
    command->key_retention_us = (uint64_t)KEY_RETENTION_S * 1000000;
    command->key_capacity = KEY_CAPACITY;
}

static struct blob *make_command(struct world *world, struct operation *operation)
{
    struct text texts[OPS_MAX] = {0};
    struct op ops[OPS_MAX];
    struct buffer encoded = {0};
    uint8_t key[8];
    uint32_t count = make_ops(world, operation, ops, texts);
    struct command command = {
        .multi = count > 1, .op_count = count, .requester.kind = REQUESTER_OPEN};

    if (operation->keyed)
        workload_key(world, &command, key);
    command_encode_begin(&encoded, &command);
    for (uint32_t i = 0; i < count; i++)
        command_encode_op(&encoded, &ops[i]);
    struct blob *blob = blob_copy(encoded.data, encoded.length);
    buffer_deinit(&encoded);
    for (uint32_t i = 0; i < count; i++)
        free(texts[i].large);
    return blob;
}

// ---- Replies -----------------------------------------------------------------------------------

static void check_real_time(struct world *world, struct operation *operation)
{
    struct history *history = &world->workload->history;
    uint64_t least = operation->floor_zxid + (operation->changed ? 1 : 0);

    if (operation->zxid < least)
        world_fail(world, SIM_CORRECTNESS, "real-time",
                   "a %s was answered with zxid %" PRIu64
                   ", but a reply before it was sent already had %" PRIu64,
                   operation->read ? "read" : "write", operation->zxid, operation->floor_zxid);
    if (operation->zxid > history->replied_zxid)
        history->replied_zxid = operation->zxid;
}

// On saturated links, a read or a small write waits for a few values of each node, however many
// clients send them.
static void check_overtakes(struct world *world, const struct operation *operation)
{
    const struct swarm *swarm = &world->swarm;

    if (!swarm->locks_last || world->healing || operation->invoked_ns < swarm->large_from_ns ||
        (!operation->read && operation->command->length > SUBMISSION_SMALL_BYTES))
        return;
    uint64_t bytes_per_ms = swarm->uplink_bytes_per_ms / (swarm->nodes - 1);
    if (swarm->narrow_bytes_per_ms >= NARROW_IN_STEP && swarm->narrow_bytes_per_ms < bytes_per_ms)
        bytes_per_ms = swarm->narrow_bytes_per_ms;
    uint64_t most_ms = 1000 + swarm->nodes * WORKLOAD_LARGE_MAX * 5 / 4 / bytes_per_ms;
    uint64_t took_ms = (world->now_ns - operation->invoked_ns) / MILLISECOND_NS;
    if (took_ms > most_ms)
        world_fail(world, SIM_LIVENESS, "overtakes", "a %s took %" PRIu64 " ms",
                   operation->read ? "read" : "small write", took_ms);
}

static void finish(struct world *world, struct client *client, enum operation_status status,
                   enum error error)
{
    struct operation *operation = operation_of(world, client);

    if (status == OPERATION_UNKNOWN && world->mode == MODE_QUIET)
        world_fail(world, SIM_CORRECTNESS, "quiet", "an outcome is unknown: %s",
                   error_entry(error)->slug);
    if (status == OPERATION_UNKNOWN)
        world_count(world, COUNT_WRITES_UNKNOWN);
    operation->completed_ns = world->now_ns;
    operation->status = status;
    operation->error = error;
    client->busy = false;
    if (status == OPERATION_OK)
        check_real_time(world, operation);
    check_overtakes(world, operation);
    if (operation->asks == ASKS_USER)
        user_client_end(&client->user_client, operation);
    else if (operation->asks != ASKS_READ && !client->spare)
        session_client_end(world, &client->session_client, operation);
    world_note(world, operation, offsetof(struct operation, command));
    if (!client->spare)
        client_later(world, client, world->swarm.think_ns);
}

// Handles a reply with an unknown outcome. A keyed request is retried until its outcome is known.
static void finish_unknown(struct world *world, struct client *client, enum error error)
{
    struct operation *operation = operation_of(world, client);

    operation->unknown_attempts++;
    if (operation->keyed)
        client_later(world, client, world->swarm.think_ns + MILLISECOND_NS);
    else
        finish(world, client, OPERATION_UNKNOWN, error);
}

// Returns whether the request renews a session whose end was proposed. It then waits for that
// command, which can queue behind large values for longer than the timeout of a read.
static bool waits_for_write(const struct world *world, const struct operation *operation)
{
    return operation->asks == ASKS_RENEWAL && world->swarm.uplink_bytes_per_ms > 0 &&
           node_sessions_was_silent(world, operation->session);
}

// A renewal begins anew in each ballot. At a distance, the voters can change faster than it ends.
static bool waits_for_ballot(const struct world *world, const struct operation *operation)
{
    return operation->asks == ASKS_RENEWAL && world->swarm.is_distant && !epochs_settled(world);
}

static void finish_refused(struct world *world, struct client *client, enum error error)
{
    struct operation *operation = operation_of(world, client);
    // Before any switch, no earlier attempt can have passed either. The switch may never come.
    bool is_final = error == ERROR_UPGRADE_UNFINISHED && !world->switches;

    if (operation->unknown_attempts > 0 && !is_final) {
        client_later(world, client, world->swarm.think_ns + MILLISECOND_NS);
        return;
    }
    uint64_t elected_ns = SECOND_NS + (world->swarm.is_distant ? world->swarm.strain_ns : 0);
    if (world->mode == MODE_QUIET && world->now_ns > elected_ns &&
        !waits_for_write(world, operation) && !waits_for_ballot(world, operation))
        world_fail(world, SIM_CORRECTNESS, "quiet", "a %s is refused: %s",
                   operation->read ? "read" : "write", error_entry(error)->slug);
    world_count(world, operation->read ? COUNT_READS_FAILED : COUNT_WRITES_REFUSED);
    finish(world, client, OPERATION_REFUSED, error);
}

// Changes of members do not count, because they are not part of the data that clients see.
static bool has_changed(const struct result *result)
{
    struct result ops = *result;
    bool changed = false;
    struct op_result op;

    for (uint32_t i = 0; i < result->op_count && result->error == ERROR_OK; i++) {
        result_next_op(&ops, &op);
        changed = changed || ((op.flags & RESULT_NO_EFFECT) == 0 && op.type != OP_CHECK &&
                              op.type != OP_MEMBER_INVITE);
    }
    return changed;
}

static void finish_write(struct world *world, struct client *client, struct blob *blob)
{
    struct operation *operation = operation_of(world, client);
    struct result result;

    if (result_decode(blob->data, blob->length, &result) != ERROR_OK)
        world_fail(world, SIM_CORRECTNESS, "answer", "a result does not decode");
    operation->result = blob;
    operation->zxid = result.zxid;
    operation->changed = has_changed(&result);
    operation->gone = result.error == ERROR_SESSION_EXPIRED;
    if (operation->asks == ASKS_OPEN && operation->changed)
        operation->session = result.zxid;
    world_count(world, COUNT_WRITES_OK);
    uint32_t key = operation->key;
    bool changed = operation->changed;
    finish(world, client, OPERATION_OK, ERROR_OK);
    if (changed && key != NO_KEY && !client->spare &&
        choose_chance(&world->choices, world->swarm.probes))
        probe(world, key);
}

static void on_complete(struct submission *submission, enum error error, struct blob *result)
{
    struct request *request = CONTAINER_OF(submission, struct request, submission);
    struct world *world = request->node->world;
    struct client *client = request->client;
    bool dying = request->node->dying;

    blob_unref(submission->command);
    free(request);
    world_log(world, NULL, "client %u: %s", client->index,
              dying ? "connection lost" : error_entry(error)->slug);
    if (error == ERROR_OK && !dying)
        finish_write(world, client, result);
    else if (dying || error_entry(error)->outcome == OUTCOME_UNKNOWN)
        finish_unknown(world, client, dying ? ERROR_OUTCOME_UNKNOWN : error);
    else
        finish_refused(world, client, error);
}

static void on_ticket(struct submission *ticket, enum error error, struct blob *result)
{
    struct request *request = CONTAINER_OF(ticket, struct request, ticket);

    if (error == ERROR_OK)
        replica_submit(request->node->replica, &request->submission);
    else
        on_complete(&request->submission, error, result);
}

// Asks for a turn first, as a node does before it reads a large body.
static void submit_ticket(struct request *request)
{
    request->submission.announced = request->submission.command->length;
    request->ticket = request->submission;
    request->ticket.command = NULL;
    request->ticket.heavy = false;
    request->ticket.complete = on_ticket;
    replica_submit(request->node->replica, &request->ticket);
}

uint64_t workload_read(struct view *view, uint32_t key, uint64_t *value)
{
    struct znode znode;
    struct text text;
    struct op op = make_op(&text, OP_CHECK, "k", key);

    *value = 0;
    if (view_get(view, op.path, op.path_length, true, &znode) != ERROR_OK)
        return 0;
    *value = bytes_get_u64(znode.data);
    uint64_t stat[] = {znode.stat.czxid, znode.stat.mzxid, (uint64_t)znode.stat.version,
                       znode.stat.ctime, znode.stat.mtime};
    uint64_t hash = hash64(stat, sizeof stat, znode.stat.data_length);
    return hash64(znode.data, znode.stat.data_length, hash) | 1;
}

// A renewal on a lagging node reports `later_zxid`, and the oracles hold it to that state.
static void serve_read(struct world *world, struct node *node, struct client *client,
                       uint64_t later_zxid)
{
    struct operation *operation = operation_of(world, client);
    struct view *view;

    ASSERT(view_open(node->state, &view) == ERROR_OK);
    operation->zxid = view_position(view)->zxid;
    operation->slot = view_position(view)->applied;
    if (later_zxid > operation->zxid) {
        operation->zxid = later_zxid;
        operation->slot = oracle_slot_of_zxid(world, later_zxid);
        world_count(world, COUNT_SHORTCUTS);
    }
    if (operation->asks == ASKS_RENEWAL) {
        operation->content = session_client_hash(view, operation);
        operation->gone = operation->content == 0;
    } else {
        operation->content = workload_read(view, operation->key, &operation->value);
    }
    view_close(view);
    world_count(world, COUNT_READS_OK);
    world->workload->history.reads++;
    finish(world, client, OPERATION_OK, ERROR_OK);
}

static void on_read(struct read_wait *read, enum error error)
{
    struct request *request = CONTAINER_OF(read, struct request, read);
    struct node *node = request->node;
    struct client *client = request->client;
    uint64_t later_zxid = request->renewal.zxid;

    free(request);
    if (error == ERROR_OK && !node->dying)
        serve_read(node->world, node, client, later_zxid);
    else
        finish_refused(node->world, client, error);
}

static void on_renewal(struct read_wait *wait, enum error error)
{
    struct request *request = CONTAINER_OF(wait, struct request, renewal);

    on_read(&request->read, error);
}

static void renew(struct request *request)
{
    struct operation *operation = operation_of(request->node->world, request->client);
    const struct user_client *user_client = &request->client->user_client;

    operation->user = (struct requester){.kind = REQUESTER_OPEN};
    if (user_client->token != 0)
        operation->user = (struct requester){
            .kind = REQUESTER_USER, .user = user_client->user, .token = user_client->token};
    request->renewal = read_wait_renewal(operation->session, &operation->user, 0);
    request->renewal.deadline_ns = request->read.deadline_ns;
    request->renewal.complete = on_renewal;
    node_sessions_renew(request->node, &request->renewal);
}

// Continues a renewal of an unknown session after the barrier: the node now knows the session, or
// it does not exist.
static void on_known(struct read_wait *read, enum error error)
{
    struct request *request = CONTAINER_OF(read, struct request, read);
    const struct operation *operation = operation_of(request->node->world, request->client);
    struct session_info info;
    struct view *view;

    if (error == ERROR_OK && !request->node->dying) {
        ASSERT(view_open(request->node->state, &view) == ERROR_OK);
        bool known = view_session(view, operation->session, &info) == ERROR_OK;
        view_close(view);
        if (known) {
            renew(request);
            return;
        }
    }
    on_read(read, error);
}

// ---- Requests ----------------------------------------------------------------------------------

static struct operation *add_operation(struct world *world, struct client *client)
{
    struct history *history = &world->workload->history;

    if (history->count == history->capacity) {
        history->capacity = history->capacity * 2 + 64;
        history->operations =
            memory_realloc(history->operations, history->capacity * sizeof *history->operations);
    }
    client->busy = true;
    client->operation = history->count++;
    struct operation *operation = operation_of(world, client);
    *operation =
        (struct operation){.invoked_ns = world->now_ns, .floor_zxid = history->replied_zxid};
    return operation;
}

static void note_command(struct operation *operation)
{
    operation->command_hash = hash64(operation->command->data, operation->command->length, 0);
}

static void make_write(struct world *world, struct operation *operation)
{
    operation->command = make_command(world, operation);
    note_command(operation);
}

static void begin(struct world *world, struct client *client)
{
    struct operation *operation = add_operation(world, client);

    if (!world->only_reads && session_client_begin(world, &client->session_client, operation)) {
        if (!operation->read)
            note_command(operation);
        return;
    }
    if (!world->only_reads && user_client_begin(world, &client->user_client, operation)) {
        note_command(operation);
        return;
    }
    if (!world->only_reads && tenant_begin(world, client->index, operation)) {
        note_command(operation);
        return;
    }
    operation->read = choose(&world->choices, 3) == 2 || world->only_reads;
    operation->asks = operation->read ? ASKS_READ : ASKS_WRITE;
    operation->keyed = choose(&world->choices, 4) == 3 && !operation->read;
    operation->key = choose(&world->choices, (uint32_t)world->swarm.keys);
    if (!operation->read)
        make_write(world, operation);
}

// During healing, chooses evenly among the healed nodes, because a leader that is not healed may
// reach only one of them.
static struct node *choose_node(struct world *world)
{
    bool is_back = world->swarm.narrow_bytes_per_ms >= NARROW_IN_STEP &&
                   world->now_ns >= world->swarm.large_from_ns;
    uint32_t all = ((1u << world->swarm.nodes) - 1) & ~(is_back ? 0 : world->away);
    uint32_t from = world->healing && world->healed_nodes != 0 ? world->healed_nodes & all : all;

    for (uint32_t left = choose(&world->choices, (uint32_t)__builtin_popcount(from)); left > 0;
         left--)
        from &= from - 1;
    return &world->nodes[__builtin_ctz(from)];
}

// A request to a paused node either waits in its socket (returns true) or times out. At a throttled
// node it always waits.
static bool wait_for_node(struct world *world, struct client *client, struct node *node)
{
    if (world->swarm.quota_ns == 0 && (client->at != NULL || choose(&world->choices, 2) == 0))
        return false;
    client->at = node;
    world_schedule(world, node->paused_until_ns - world->now_ns,
                   (struct event){.kind = EVENT_CLIENT, .node = NODE_NONE, .a = client->index});
    return true;
}

// As in api/resources/locks/session.c, the renewal of an unknown session first waits at a read
// barrier.
static void submit_read(struct request *request, bool renewal, bool known)
{
    request->read.complete = renewal && !known ? on_known : on_read;
    if (renewal && known)
        renew(request);
    else
        replica_read(request->node->replica, &request->read);
}

// After the faults end, the timeout is at least 2 seconds, so that even slow requests succeed.
static uint64_t request_timeout_ns(const struct world *world, bool read)
{
    uint64_t request_timeout_ns = world->swarm.request_timeout_ns;

    if (world->healing && request_timeout_ns < 2 * SECOND_NS)
        request_timeout_ns = 2 * SECOND_NS;
    return request_timeout_ns + (read ? world->swarm.read_strain_ns : world->swarm.strain_ns);
}

static void submit(struct node *node, struct client *client, struct operation *operation)
{
    struct replica_time now = node_time(node);
    struct request *request = memory_zalloc(sizeof *request);
    bool known = session_client_arrive(node, &client->session_client, operation);

    request->node = node;
    request->client = client;
    request->read.deadline_ns = now.monotonic_ns + request_timeout_ns(node->world, operation->read);
    if (operation->read) {
        submit_read(request, operation->asks == ASKS_RENEWAL, known);
        return;
    }
    request->submission.command = blob_ref(operation->command);
    request->submission.deadline_ns = request->read.deadline_ns;
    request->submission.bulk = operation->command->length > SUBMISSION_SMALL_BYTES;
    request->submission.heavy = request->submission.bulk && operation->command_hash % 8 == 0;
    request->submission.client = client->index % 3;
    request->submission.received_ns = now.monotonic_ns;
    request->submission.complete = on_complete;
    if (request->submission.bulk && operation->command_hash % 3 == 0)
        submit_ticket(request);
    else
        replica_submit(node->replica, &request->submission);
}

static void send_request(struct world *world, struct client *client)
{
    struct operation *operation = operation_of(world, client);
    struct node *node = client->at != NULL ? client->at : choose_node(world);
    bool paused = node->up && node->paused_until_ns > world->now_ns;

    if (paused && wait_for_node(world, client, node))
        return;
    client->at = NULL;
    if (!node->up || paused) {
        finish_refused(world, client, ERROR_NO_LEADER);
        return;
    }
    world_log(world, node, "client %u %s", client->index, operation->read ? "reads" : "writes");
    submit(node, client, operation);
    node_stepped(node);
    node_wake(node);
}

void workload_on_client(struct world *world, struct event *event)
{
    struct client *client = &world->workload->clients[event->a];

    if (!client->busy) {
        if (world->workload->finishing || client->spare)
            return;
        begin(world, client);
    }
    send_request(world, client);
}

// ---- Probes and floods -------------------------------------------------------------------------

static struct client *idle_spare(struct world *world)
{
    for (size_t i = world->swarm.clients; i < world->swarm.clients + SPARES; i++) {
        if (!world->workload->clients[i].busy)
            return &world->workload->clients[i];
    }
    return NULL;
}

// After a write is answered, other clients read the same znode on random or deposed nodes, and must
// see the write.
static void probe(struct world *world, uint32_t key)
{
    enum { PROBES = 3 };

    world_count(world, COUNT_PROBES);
    for (unsigned i = 0; i < PROBES; i++) {
        struct client *client = idle_spare(world);
        if (client == NULL || world->workload->finishing)
            return;
        struct operation *operation = add_operation(world, client);
        operation->read = true;
        operation->asks = ASKS_READ;
        operation->key = key;
        client->at = choose(&world->choices, 2) == 1 ? node_deposed(world) : NULL;
        if (client->at != NULL && choose_chance(&world->choices, world->swarm.replays))
            network_replay(world, client->at->index);
        client_later(world, client, MILLISECOND_NS);
    }
}

// Chooses a leader for the burst and usually isolates it, so that the commands pile up there.
static void start_flood(struct world *world, struct event *event)
{
    struct node *node = faults_leader(world);

    event->a = node->index;
    event->b = choose(&world->choices, 4) != 0 ? PAXOS_WINDOW + 100 : 100;
    world_count(world, COUNT_FLOODS);
    if (choose(&world->choices, 4) != 0)
        faults_isolate(world, node->index, NODE_NONE);
    if (choose(&world->choices, 4) == 3)
        node->stuck_until_ns = world->now_ns + choose_delay(&world->choices, SECOND_NS);
}

void workload_on_flood(struct world *world, struct event *event)
{
    struct client *client = idle_spare(world);

    if (client == NULL || world->healing)
        return;
    if (event->b == 0)
        start_flood(world, event);
    struct operation *operation = add_operation(world, client);
    operation->key = choose(&world->choices, (uint32_t)world->swarm.keys);
    make_write(world, operation);
    client->at = &world->nodes[event->a];
    send_request(world, client);
    if (event->b > 1)
        world_schedule(
            world, FLOOD_NS,
            (struct event){
                .kind = EVENT_FLOOD, .node = NODE_NONE, .a = event->a, .b = event->b - 1});
}

// ---- Start and stop ----------------------------------------------------------------------------

void workload_make(struct world *world)
{
    struct workload *workload = memory_zalloc(sizeof *workload);

    world->workload = workload;
    workload->clients = memory_zalloc((world->swarm.clients + SPARES) * sizeof *workload->clients);
    for (uint32_t i = 0; i < world->swarm.clients + SPARES; i++) {
        workload->clients[i].index = i;
        workload->clients[i].spare = i >= world->swarm.clients;
        if (i < world->swarm.clients)
            client_later(world, &workload->clients[i], 20 * MILLISECOND_NS);
    }
}

void workload_free(struct world *world)
{
    struct history *history = &world->workload->history;

    for (size_t i = 0; i < history->count; i++) {
        blob_unref(history->operations[i].command);
        blob_unref(history->operations[i].result);
    }
    free(history->operations);
    free(world->workload->clients);
    free(world->workload);
}

struct requester workload_any_requester(struct world *world)
{
    uint32_t index = choose(&world->choices, (uint32_t)world->swarm.clients);
    const struct user_client *user_client = &world->workload->clients[index].user_client;

    return user_client->token != 0 ? (struct requester){.kind = REQUESTER_USER,
                                                        .user = user_client->user,
                                                        .token = user_client->token}
                                   : (struct requester){.kind = REQUESTER_OPEN};
}

void workload_finish(struct world *world)
{
    world->workload->finishing = true;
}

bool workload_busy(const struct world *world)
{
    for (size_t i = 0; i < world->swarm.clients + SPARES; i++) {
        if (world->workload->clients[i].busy)
            return true;
    }
    return false;
}

const struct history *workload_history(const struct world *world)
{
    return &world->workload->history;
}
