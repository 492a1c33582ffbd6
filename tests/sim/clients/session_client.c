// SPDX-License-Identifier: Apache-2.0
// The requests of clients with sessions. Each proof contains a unique number, so all sessions
// differ.
#include "tests/sim/clients/session_client.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "storage/view/access.h"
#include "storage/view/sessions.h"
#include "tests/sim/node/node_sessions.h"

enum {
    PATH_BYTES = 32,
    OPS_MAX = 2,
    RENEWALS = 4, // per timeout
};

struct text {
    char path[PATH_BYTES];
    uint8_t data[8];
};

static struct op path_op(struct text *text, enum op_type type, const char *prefix, uint32_t number)
{
    snprintf(text->path, sizeof text->path, "/%s%u", prefix, number);
    return (struct op){.type = (uint8_t)type,
                       .path = text->path,
                       .path_length = strlen(text->path),
                       .version = -1};
}

static struct op with_number(struct world *world, struct op op, struct text *text)
{
    bytes_put_u64(text->data, workload_number(world));
    op.data = text->data;
    op.data_length = sizeof text->data;
    return op;
}

static struct op session_op(const struct session_client *session_client, enum op_type type)
{
    return (struct op){.type = (uint8_t)type, .session = {.id = session_client->id}};
}

// ---- Requests -----------------------------------------------------------------------------------

static void encode_as(struct operation *operation, const struct command *command,
                      const struct op *ops)
{
    struct buffer encoded = {0};

    command_encode_begin(&encoded, command);
    for (uint32_t i = 0; i < command->op_count; i++)
        command_encode_op(&encoded, &ops[i]);
    operation->command = blob_copy(encoded.data, encoded.length);
    buffer_deinit(&encoded);
}

static void encode(struct operation *operation, const struct session_client *session_client,
                   bool as_actor, const struct op *ops, uint32_t count)
{
    struct command command = {
        .op_count = count, .multi = count > 1, .requester.kind = REQUESTER_OPEN};

    if (as_actor) {
        command.actor = session_client->id;
        command.proof = session_client->proof;
    }
    encode_as(operation, &command, ops);
}

// Adds an Idempotency-Key, which makes the command unique and lets the client retry until it knows
// the outcome.
static void encode_keyed(struct world *world, struct operation *operation,
                         const struct session_client *session_client, const struct op *ops,
                         uint32_t count)
{
    struct command command = {.op_count = count,
                              .multi = count > 1,
                              .requester.kind = REQUESTER_OPEN,
                              .actor = session_client->id,
                              .proof = session_client->proof};
    uint8_t key[8];

    workload_key(world, &command, key);
    operation->keyed = true;
    encode_as(operation, &command, ops);
}

static void open_session(struct world *world, struct session_client *session_client,
                         struct operation *operation)
{
    struct op op = {.type = OP_SESSION_OPEN};

    memset(session_client->proof, 0, sizeof session_client->proof);
    bytes_put_u64(session_client->proof, workload_number(world));
    session_client->timeout_ms =
        (uint32_t)choose_between(&world->choices, SESSION_TIMEOUT_MIN_MS, world->swarm.timeout_ms);
    op.session.timeout_ms = session_client->timeout_ms;
    op.session.proof = session_client->proof;
    operation->asks = ASKS_OPEN;
    encode(operation, session_client, false, &op, 1);
}

static void bind_session(struct world *world, struct session_client *session_client,
                         struct operation *operation)
{
    struct op op = session_op(session_client, OP_SESSION_BIND);

    session_client->binding.node =
        (uint16_t)(1 + choose(&world->choices, (uint32_t)world->swarm.nodes));
    session_client->binding.boot = 1;
    session_client->binding.counter = ++session_client->bound;
    op.session.binding = session_client->binding;
    op.session.grace_ms = 1000;
    operation->asks = ASKS_BIND;
    encode(operation, session_client, true, &op, 1);
}

// Reports the end of a connection: either the newest one, or belatedly the one before.
static void hang_up(struct world *world, struct session_client *session_client,
                    struct operation *operation)
{
    struct op op = session_op(session_client, OP_SESSION_UNBIND_CLOSE);
    bool late =
        choose(&world->choices, 4) != 0 && session_client->bound - session_client->hung_up > 1;

    op.session.binding = session_client->binding;
    op.session.binding.counter -= late;
    session_client->hung_up = op.session.binding.counter;
    operation->asks = ASKS_CLOSE;
    encode(operation, session_client, false, &op, 1);
}

// Sets the session's timeout, as a node does for a client that gets its lock.
static void extend_session(struct world *world, struct session_client *session_client,
                           struct operation *operation)
{
    struct op op = session_op(session_client, OP_SESSION_EXTEND);

    op.session.binding = session_client->binding;
    op.session.timeout_ms = session_client->timeout_ms;
    operation->asks = ASKS_WRITE;
    encode_keyed(world, operation, session_client, &op, 1);
}

static void close_session(struct world *world, struct session_client *session_client,
                          struct operation *operation)
{
    struct op op = session_op(session_client, OP_SESSION_CLOSE);

    operation->asks = ASKS_CLOSE;
    encode_keyed(world, operation, session_client, &op, 1);
}

static void make_ephemeral(struct world *world, struct session_client *session_client,
                           struct operation *operation)
{
    uint32_t number = choose(&world->choices, (uint32_t)world->swarm.keys);
    uint32_t kind = choose(&world->choices, 3);
    struct text texts[OPS_MAX];
    struct op ops[OPS_MAX];

    ops[0] = path_op(&texts[0], OP_CREATE, kind == 1 ? "s/e" : "e", number);
    ops[0] = with_number(world, ops[0], &texts[0]);
    ops[0].kind = ZNODE_EPHEMERAL;
    if (kind == 1)
        ops[0].flags = OP_SEQUENTIAL | OP_PARENTS;
    if (kind == 2)
        ops[1] = with_number(world, path_op(&texts[1], OP_PUT, "m", number), &texts[1]);
    operation->asks = ASKS_WRITE;
    encode(operation, session_client, true, ops, kind == 2 ? 2 : 1);
}

// The ephemeral may belong to another session.
static void delete_ephemeral(struct world *world, struct session_client *session_client,
                             struct operation *operation)
{
    struct text text;
    struct op op =
        path_op(&text, OP_DELETE, "e", choose(&world->choices, (uint32_t)world->swarm.keys));

    operation->asks = ASKS_WRITE;
    encode_keyed(world, operation, session_client, &op, 1);
}

static void renew(struct operation *operation)
{
    operation->read = true;
    operation->asks = ASKS_RENEWAL;
}

static void ask(struct world *world, struct session_client *session_client,
                struct operation *operation)
{
    uint64_t often_ns = session_client->timeout_ms * MILLISECOND_NS / RENEWALS;
    uint32_t kind = choose(&world->choices, 32);

    if (world->now_ns - session_client->renewed_ns > often_ns || kind < 4)
        renew(operation);
    else if (kind < 7)
        delete_ephemeral(world, session_client, operation);
    else if (kind < 20)
        make_ephemeral(world, session_client, operation);
    else if (kind < 26)
        bind_session(world, session_client, operation);
    else if (kind < 28 && session_client->bound > session_client->hung_up)
        hang_up(world, session_client, operation);
    else if (kind < 29)
        close_session(world, session_client, operation);
    else if (session_client->bound > 0 && world->swarm.tenants > 0)
        extend_session(world, session_client, operation);
    else
        renew(operation);
}

bool session_client_begin(struct world *world, struct session_client *session_client,
                          struct operation *operation)
{
    if (!choose_chance(&world->choices, world->swarm.sessions))
        return false;
    if (session_client->id != 0 && choose_chance(&world->choices, world->swarm.abandons))
        *session_client = (struct session_client){0}; // abandon the session, so that it expires
    operation->key = NO_KEY;
    operation->session = session_client->id;
    if (session_client->id == 0) {
        open_session(world, session_client, operation);
        return true;
    }
    ask(world, session_client, operation);
    if (operation->asks != ASKS_CLOSE)
        session_client->renewed_ns = world->now_ns;
    return true;
}

bool session_client_arrive(struct node *node, const struct session_client *session_client,
                           struct operation *operation)
{
    if (operation->session == 0)
        return false;
    operation->found_session |= node_sessions_has(node, operation->session);
    return node_sessions_touch(node, operation->session, session_client->proof);
}

// ---- Results ------------------------------------------------------------------------------------

static void opened(struct world *world, struct session_client *session_client,
                   const struct operation *operation)
{
    if (operation->status != OPERATION_OK)
        return;
    ASSERT(operation->session != 0);
    world_count(world, COUNT_OPENED);
    session_client->id = operation->session;
    session_client->renewed_ns = world->now_ns;
    session_client->binding = (struct session_binding){0};
    session_client->bound = session_client->hung_up = 0;
}

void session_client_end(struct world *world, struct session_client *session_client,
                        const struct operation *operation)
{
    bool ok = operation->status == OPERATION_OK;

    if (operation->asks == ASKS_OPEN)
        opened(world, session_client, operation);
    if (operation->asks == ASKS_RENEWAL && ok && operation->content != 0)
        world_count(world, COUNT_RENEWED);
    if (operation->asks == ASKS_BIND && ok && operation->changed)
        world_count(world, COUNT_BOUND);
    bool closed = operation->asks == ASKS_CLOSE &&
                  ((ok && operation->changed) || operation->status == OPERATION_UNKNOWN);
    if (closed)
        world_count(world, COUNT_CLOSED);
    if (closed || operation->gone)
        session_client->id = 0;
}

// Returns a hash of the user's grants, or 0 if the user or the token has ended.
static uint64_t rights_hash(struct view *view, const struct requester *user)
{
    struct principal principal = {0};
    uint64_t hash = 0;

    if (user->kind == REQUESTER_USER && view_principal(view, user, &principal) == ERROR_OK)
        hash = hash64(principal.grants.data, principal.grants.length, 0) | 1;
    principal_deinit(&principal);
    return hash;
}

uint64_t session_client_hash(struct view *view, const struct operation *renewal)
{
    struct session_info info;

    if (view_session(view, renewal->session, &info) != ERROR_OK)
        return 0;
    uint64_t said[] = {info.id,           info.timeout_ms,      info.grace_ms,
                       info.binding.node, info.binding.counter, info.generation,
                       info.created_ms,   info.ephemeral_count};
    return hash64(said, sizeof said, rights_hash(view, &renewal->user)) | 1;
}
