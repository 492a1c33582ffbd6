// SPDX-License-Identifier: Apache-2.0
// The requests of tenants. Each command has its own Idempotency-Key, which makes it unique and lets
// the client retry until it knows the outcome.
#include "tests/sim/clients/tenant.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "storage/command/acl.h"
#include "storage/state/lock_entries.h"
#include "storage/view/sessions.h"
#include "tests/sim/releases.h"

enum {
    DATA_USUAL = 60,
    DATA_MAX_BYTES = 2500, // more than fits into one row
    LIMIT_NONE = 1000,
    TTL_MAX = 400,
};

struct text {
    char path[TENANT_PATH_BYTES];
    uint8_t data[DATA_MAX_BYTES];
    struct buffer list;
};

#define TEN(text) text text text text text text text text text text
#define B500      TEN(TEN("bbbbb"))

// Some names are prefixes of their siblings, and '!' sorts before '/' as a byte but after it in
// path order. The second subtree has two names that need format 19 and share their first 500 bytes.
void tenant_path(size_t place, char path[TENANT_PATH_BYTES])
{
    static const char *const tops[TENANT_TOPS] = {"/t", "/t!"};
    static const char *const names[TENANT_TOPS][TENANT_NAMES] = {{"a", "a!", "b"},
                                                                 {"a", B500 "!", B500 "c"}};
    size_t below = place % TENANT_SUBTREE, each = 1 + TENANT_NAMES;
    size_t child = below > 0 ? (below - 1) / each : 0,
           grandchild = below > 0 ? (below - 1) % each : 0;

    snprintf(path, TENANT_PATH_BYTES, "%s%s%s%s%s", tops[place / TENANT_SUBTREE],
             below > 0 ? "/" : "", below > 0 ? names[place / TENANT_SUBTREE][child] : "",
             grandchild > 0 ? "/" : "",
             grandchild > 0 ? names[place / TENANT_SUBTREE][grandchild - 1] : "");
}

// ---- Operations ---------------------------------------------------------------------------------

static struct op on_index(size_t place, enum op_type type, struct text *text)
{
    tenant_path(place, text->path);
    return (struct op){.type = (uint8_t)type,
                       .path = text->path,
                       .path_length = strlen(text->path),
                       .version = -1};
}

static struct op on_path(struct world *world, enum op_type type, struct text *text)
{
    return on_index(choose(&world->choices, TENANT_ZNODES), type, text);
}

// Uses the root of a subtree or its first child, so that operations on subtrees often collide.
static struct op on_subtree(struct world *world, enum op_type type, struct text *text)
{
    size_t top = TENANT_SUBTREE * choose(&world->choices, TENANT_TOPS);

    return on_index(top + choose(&world->choices, 2), type, text);
}

static void add_data(struct world *world, struct op *op, struct text *text)
{
    uint32_t most = choose(&world->choices, 8) == 7 ? DATA_MAX_BYTES : DATA_USUAL;

    op->data_length = choose(&world->choices, most);
    memset(text->data, (int)(workload_number(world) & 0xff), op->data_length);
    op->data = op->data_length > 0 ? text->data : NULL;
}

// Half of the lists are empty, which gives all permissions to all clients.
static struct acl make_list(struct world *world, struct text *text)
{
    static const struct {
        uint32_t permissions;
        const char *scheme;
        const char *id;
    } entries[] = {
        {PERMISSION_READ, "world", "anyone"},
        {PERMISSION_CREATE | PERMISSION_DELETE, "world", "anyone"},
        {PERMISSIONS_ALL, "digest", "t0:x"},
        {PERMISSION_READ | PERMISSION_WRITE | PERMISSION_CREATE, "digest", "t1:x"},
        {PERMISSION_DELETE | PERMISSION_ADMIN, "ip", "10.0.0.0/8"},
        {PERMISSION_WRITE | PERMISSION_CREATE | PERMISSION_DELETE, "sasl", "k0"},
        {PERMISSION_READ | PERMISSION_WRITE | PERMISSION_ADMIN, "x509", "CN=k1"},
    };
    enum { ENTRIES = sizeof entries / sizeof entries[0], FOR_PROVEN_NAMES = 2 };
    size_t count = releases_reach(world, FORMAT_20) ? ENTRIES : ENTRIES - FOR_PROVEN_NAMES;
    uint32_t chosen = choose(&world->choices, 2u << count);
    const char *reason;

    if (chosen >> count != 0)
        return (struct acl){0};
    for (size_t i = 0; i < count; i++) {
        const struct acl_words words = {entries[i].permissions, entries[i].scheme,
                                        strlen(entries[i].scheme), entries[i].id,
                                        strlen(entries[i].id)};
        if ((chosen >> i & 1) != 0)
            ASSERT(acl_add(&text->list, &words, NULL, &reason) == ERROR_OK);
    }
    return (struct acl){text->list.data, text->list.length};
}

static struct op make_create(struct world *world, struct text *text)
{
    static const uint8_t kinds[] = {ZNODE_PERSISTENT, ZNODE_PERSISTENT, ZNODE_CONTAINER, ZNODE_TTL};
    struct op op = on_path(world, OP_CREATE, text);

    add_data(world, &op, text);
    op.kind = kinds[choose(&world->choices, sizeof kinds)];
    if (op.kind != ZNODE_PERSISTENT)
        op.ttl_ms = 1 + choose(&world->choices, TTL_MAX);
    op.flags = choose(&world->choices, 2) == 1 ? OP_PARENTS : 0;
    op.acl = make_list(world, text);
    return op;
}

// Returns an operation that may also be part of a multi.
static struct op make_change(struct world *world, struct text *text)
{
    uint32_t kind = choose(&world->choices, 16);
    struct op op;

    if (kind < 5)
        return make_create(world, text);
    if (kind < 10) {
        op = on_path(world, kind < 8 ? OP_PUT : OP_SET, text);
        add_data(world, &op, text);
        op.flags = kind < 7 ? OP_PARENTS : 0;
        return op;
    }
    if (kind < 14) {
        op = on_path(world, kind < 12 ? OP_DELETE : OP_CHECK, text);
        op.version = (int32_t)choose(&world->choices, 3) - 1;
        return op;
    }
    op = on_path(world, OP_DELETE_TREE, text);
    op.flags = choose(&world->choices, 2) == 1 ? OP_PARTIAL : 0;
    op.limit = choose(&world->choices, 2) == 1 ? LIMIT_NONE : 1 + choose(&world->choices, 5);
    return op;
}

static struct op make_set_acl(struct world *world, struct text *text)
{
    struct op op = on_path(world, OP_SET_ACL, text);

    op.acl = make_list(world, text);
    op.version = (int32_t)choose(&world->choices, 4) == 3 ? 0 : -1;
    return op;
}

static struct op make_mark(struct world *world, struct text *text)
{
    uint32_t kind = choose(&world->choices, 4);
    struct op op = on_subtree(world, kind >= 2 ? OP_MARK_FINISHED : OP_MARK_UNFINISHED, text);

    op.flags = kind == 1 ? OP_MUST_NOT_EXIST : 0;
    return op;
}

// Deletes a znode that an earlier operation of the multi has written, or empties its value. So the
// multi can exceed a quota in the middle and still fit at the end.
static struct op make_relief(struct world *world, const struct op *earlier)
{
    return (struct op){.type = choose(&world->choices, 2) == 1 ? OP_DELETE : OP_SET,
                       .path = earlier->path,
                       .path_length = earlier->path_length,
                       .version = -1};
}

// Operation number `i` of a multi. Before format 19, nodes refuse a multi that sets an access list.
static struct op make_part(struct world *world, const struct op *ops, uint32_t i, struct text *text)
{
    uint32_t kind = choose(&world->choices, 16);

    if (kind == 7 && releases_reach(world, FORMAT_21))
        return make_mark(world, text);
    if (kind >= 10 && i > 0)
        return make_relief(world, &ops[choose(&world->choices, i)]);
    if (kind < 8 || kind >= 10)
        return make_change(world, text);
    struct op op = make_set_acl(world, text);
    if (i > 0) { // a znode that probably exists
        op.path = ops[i - 1].path;
        op.path_length = ops[i - 1].path_length;
    }
    return op;
}

static struct op make_quota(struct world *world, struct text *text)
{
    struct op op = on_subtree(world, OP_QUOTA_PUT, text);

    op.quota.max_nodes = choose(&world->choices, 4) == 3 ? UINT64_MAX : choose(&world->choices, 10);
    op.quota.max_bytes =
        choose(&world->choices, 2) == 1 ? UINT64_MAX : choose(&world->choices, 2 * DATA_MAX_BYTES);
    return op;
}

struct due {
    struct op *op;
    struct text *text;
};

static bool take_due(void *context, const struct due_item *item)
{
    struct due *due = context;

    memcpy(due->text->path, item->path, item->path_length);
    due->op->path_length = item->path_length;
    due->op->kind = item->kind;
    due->op->match_count = 1;
    due->op->match[0] = item->mzxid;
    return item->claimed; // it stays in the list, and must not hide the other znodes
}

// Reaps a znode that has expired on a random node, or soon will. It may have changed by the time
// the command is executed. It may be a claimed container, which a leader of 0.3.0 also proposes.
static struct op make_reap(struct world *world, struct text *text)
{
    struct node *node = &world->nodes[choose(&world->choices, (uint32_t)world->swarm.nodes)];
    struct op op = on_path(world, OP_REAP, text);
    struct view *view;

    op.kind = ZNODE_TTL;
    op.match_count = 1;
    if (!node->up || node->state == NULL)
        return op;
    ASSERT(view_open(node->state, &view) == ERROR_OK);
    uint64_t soon_us = view_position(view)->log_time_us + choose(&world->choices, TTL_MAX) * 1000;
    ASSERT(view_due(view, soon_us, take_due, &(struct due){&op, text}) == ERROR_OK);
    view_close(view);
    return op;
}

static struct op on_queue(enum op_type type, struct text *text)
{
    static const char queue[] = "/line";

    memcpy(text->path, queue, sizeof queue);
    return (struct op){
        .type = (uint8_t)type, .path = text->path, .path_length = sizeof queue - 1, .version = -1};
}

// Creates a lock entry of a random kind. It is never renewed, so it ends with its session or its
// TTL.
static struct op make_lock_entry(struct world *world, struct text *text)
{
    struct op op = on_queue(OP_ENTER, text);

    bytes_put_u64(text->data, workload_number(world));
    op.kind = choose(&world->choices, 2) == 1 ? ZNODE_TTL : ZNODE_EPHEMERAL;
    op.ttl_ms = op.kind == ZNODE_TTL ? 1 + choose(&world->choices, TTL_MAX) : 0;
    op.lock_entry.sort = (uint8_t)choose(&world->choices, LOCK_ENTRY_MEMBER + 1);
    op.lock_entry.slots = op.lock_entry.sort == LOCK_ENTRY_SLOT ? 2 : 0;
    op.lock_entry.at_once = choose(&world->choices, 4) == 3;
    op.lock_entry.retention_ms = choose(&world->choices, TTL_MAX);
    op.session.timeout_ms = SESSION_TIMEOUT_MIN_MS;
    op.session.proof = text->data;
    return op;
}

// Erases in one step, because the oracles expect that a command with a key is executed once.
static struct op make_erase(struct world *world, struct text *text)
{
    struct op op = on_subtree(world, OP_HISTORY_ERASE, text);

    op.limit = UINT32_MAX;
    if (choose(&world->choices, 2) == 1) {
        op.kind = (uint8_t)choose(&world->choices, ERASE_CHANGES + 1);
        op.path_length = 1;
    }
    return op;
}

static struct op make_alone(struct world *world, struct text *text)
{
    uint32_t kind = choose(&world->choices, 44);
    struct op op;

    if (kind >= 40)
        return make_erase(world, text);
    if (kind < 3 && releases_reach(world, FORMAT_21))
        return make_mark(world, text);
    if (kind < 8)
        return make_set_acl(world, text);
    if (kind < 14)
        return make_quota(world, text);
    if (kind < 16)
        return on_subtree(world, OP_QUOTA_DELETE, text);
    if (kind < 21)
        return on_subtree(world, OP_QUOTA_COUNT, text);
    if (kind < 24)
        return on_subtree(world, OP_HISTORY_KEEP, text);
    if (kind < 26)
        return on_subtree(world, OP_HISTORY_FORGET, text);
    if (kind < 32)
        return make_reap(world, text);
    if (kind < 38)
        return make_lock_entry(world, text);
    if (kind < 39) {
        op = on_queue(OP_DELETE_TREE, text);
        op.limit = LIMIT_NONE;
        return op;
    }
    return (struct op){.type = OP_MEMBER_INVITE,
                       .member = {.address = "new:2281", .address_length = strlen("new:2281")}};
}

// ---- Commands -----------------------------------------------------------------------------------

// Root bypasses access lists. The other two identities have a digest, and one also has an IP
// address. They sometimes prove names too, which nodes refuse before format 20.
static struct requester principal(struct world *world, uint32_t client, uint8_t digest[6])
{
    struct requester requester = {.kind = REQUESTER_OPEN, .digests = digest, .digests_length = 6};

    if (choose(&world->choices, 8) == 7)
        return (struct requester){.kind = REQUESTER_ROOT};
    memcpy(digest, client % 2 == 0 ? "\4\0t0:x" : "\4\0t1:x", 6);
    if (client % 2 == 1) {
        requester.address_length = 4;
        memcpy(requester.address, (const uint8_t[]){10, 1, 2, 3}, 4);
    }
    uint32_t proves = releases_reach(world, FORMAT_20) ? choose(&world->choices, 16) : 0;
    if (proves == 13 || proves == 15) {
        requester.sasl = client % 2 == 0 ? "k0" : "k1";
        requester.sasl_length = strlen(requester.sasl);
    }
    if (proves >= 14) {
        requester.subject = client % 2 == 0 ? "CN=k0" : "CN=k1";
        requester.subject_length = strlen(requester.subject);
    }
    return requester;
}

bool tenant_begin(struct world *world, uint32_t client, struct operation *operation)
{
    struct text texts[TENANT_OPS_MAX] = {0};
    struct command command = {.op_count = 1};
    struct buffer encoded = {0};
    struct op ops[TENANT_OPS_MAX];
    uint8_t key[8], digest[6];

    if (world->swarm.tenants == 0 || !choose_chance(&world->choices, world->swarm.tenants))
        return false;
    operation->asks = ASKS_WRITE;
    operation->key = NO_KEY;
    operation->keyed = true;
    command.requester = principal(world, client, digest);
    command.tries = choose(&world->choices, 2) == 1;
    workload_key(world, &command, key);
    uint32_t kind = choose(&world->choices, 4);
    if (kind == 0)
        ops[0] = make_alone(world, &texts[0]);
    else if (kind == 1)
        command.op_count = 2 + choose(&world->choices, TENANT_OPS_MAX - 1);
    for (uint32_t i = 0; i < command.op_count && kind > 0; i++)
        ops[i] = kind == 1 ? make_part(world, ops, i, &texts[i]) : make_change(world, &texts[i]);
    command.multi = command.op_count > 1;
    command_encode_begin(&encoded, &command);
    for (uint32_t i = 0; i < command.op_count; i++)
        command_encode_op(&encoded, &ops[i]);
    operation->command = blob_copy(encoded.data, encoded.length);
    buffer_deinit(&encoded);
    for (uint32_t i = 0; i < command.op_count; i++)
        buffer_deinit(&texts[i].list);
    return true;
}
