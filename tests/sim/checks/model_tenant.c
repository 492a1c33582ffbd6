// SPDX-License-Identifier: Apache-2.0
// There are so few paths that each has a fixed index, in path order, so the descendants of a znode
// directly follow it. A failed command is rolled back by restoring a copy of everything.
#include "tests/sim/checks/model_tenant.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/command/acl.h"
#include "storage/state/history.h"
#include "storage/command/path.h"
#include "storage/view/quota.h"
#include "storage/view/unfinished.h"
#include "tests/sim/clients/tenant.h"

enum { ROOT = TENANT_ZNODES, LIST_BYTES = 200, KEPT_BYTES = 16 };

struct tenant_znode {
    bool exists;
    bool had_children;
    uint8_t kind;
    uint32_t bytes;
    int32_t version;
    int32_t list_version;
    uint64_t mzxid;
    uint64_t marked, remarked; // the zxids of its unfinished change; 0: none
    uint64_t ttl_ms;
    uint64_t due_us;
    uint8_t list[LIST_BYTES];
    size_t list_length;
};

struct tenant_quota {
    bool exists;
    uint64_t max_nodes;
    uint64_t max_bytes;
    bool counting;
    size_t counted; // index of the last znode counted
};

struct tenancy {
    struct tenant_znode znodes[TENANT_ZNODES];
    struct tenant_quota quotas[TENANT_ZNODES]; // by index of the subtree's root
    char kept[PASTS_MAX][KEPT_BYTES]; // roots of the kept histories of all clients; "" if unused
};

struct tenant_model {
    struct world *world;
    char paths[TENANT_ZNODES][TENANT_PATH_BYTES];
    struct tenancy now;
};

// One operation and its expected result.
struct trial {
    struct tenant_model *model;
    struct tenancy *now;
    const struct entry *entry;
    uint32_t format;
    const struct requester *requester;
    uint64_t zxid;
    const struct op *op;
    size_t at;     // index of its path
    bool deferred; // quotas are checked only at the end of the command
    struct op_result result;
};

#define DIFFERS(model, ...) world_fail((model)->world, SIM_CORRECTNESS, "tenant", __VA_ARGS__)

struct tenant_model *tenant_model_new(struct world *world)
{
    struct tenant_model *model = memory_zalloc(sizeof *model);

    model->world = world;
    for (size_t i = 0; i < TENANT_ZNODES; i++)
        tenant_path(i, model->paths[i]);
    return model;
}

void tenant_model_free(struct tenant_model *model)
{
    free(model);
}

// ---- Path indexes -------------------------------------------------------------------------------

static size_t index_of(const struct tenant_model *model, const char *path, size_t length)
{
    size_t at = 0;

    while (at < TENANT_ZNODES &&
           (strlen(model->paths[at]) != length || memcmp(model->paths[at], path, length) != 0))
        at++;
    return at;
}

static size_t parent_of(const struct tenant_model *model, size_t at)
{
    const char *path = model->paths[at];

    return index_of(model, path, path_parent_length(path, strlen(path)));
}

// Returns the first index after the subtree of `at`.
static size_t end_of(const struct tenant_model *model, size_t at)
{
    const char *top = model->paths[at];
    size_t end = at;

    while (end < TENANT_ZNODES &&
           path_is_within(model->paths[end], strlen(model->paths[end]), top, strlen(top)))
        end++;
    return end;
}

static size_t first_below(const struct trial *trial, size_t at)
{
    size_t end = end_of(trial->model, at);

    for (size_t i = at + 1; i < end; i++) {
        if (trial->now->znodes[i].exists)
            return i;
    }
    return ROOT;
}

// Returns how much a znode counts towards the limit of a transaction. No name here has more than
// 1,000 bytes.
static uint32_t weight_of(const struct tenant_model *model, size_t at)
{
    return strlen(strrchr(model->paths[at], '/') + 1) > 500 ? 2 : 1;
}

static bool is_too_long(const struct trial *trial)
{
    for (size_t at = trial->at; at != ROOT; at = parent_of(trial->model, at)) {
        if (weight_of(trial->model, at) > 1)
            return trial->format < FORMAT_19;
    }
    return false;
}

// ---- Permissions --------------------------------------------------------------------------------

static bool has_id(const struct acl_entry *entry, const char *id, size_t length)
{
    return length == entry->id_length && memcmp(id, entry->id, length) == 0;
}

static bool entry_matches(const struct requester *requester, const struct acl_entry *entry)
{
    if (entry->scheme == SCHEME_SASL)
        return has_id(entry, requester->sasl, requester->sasl_length);
    if (entry->scheme == SCHEME_X509)
        return has_id(entry, requester->subject, requester->subject_length);
    if (entry->scheme == SCHEME_DIGEST)
        return requester->digests_length == entry->id_length + 2 &&
               memcmp(requester->digests + 2, entry->id, entry->id_length) == 0;
    return entry->scheme == SCHEME_WORLD || requester->address_length > 0;
}

static bool may(const struct trial *trial, size_t at, uint32_t permission)
{
    const struct tenant_znode *znode = &trial->now->znodes[at];
    struct acl_entry entry;

    if (at == ROOT || trial->requester->kind == REQUESTER_ROOT || znode->list_length == 0)
        return true;
    struct acl list = {znode->list, znode->list_length};
    while (acl_next(&list, &entry)) {
        if ((entry.permissions & permission) != 0 && entry_matches(trial->requester, &entry))
            return true;
    }
    return false;
}

static void set_list(struct tenant_znode *znode, struct acl acl)
{
    znode->list_length = acl.length;
    if (acl.length > 0)
        memcpy(znode->list, acl.data, acl.length);
}

// ---- Quotas -------------------------------------------------------------------------------------

static size_t quota_over(const struct trial *trial, size_t at)
{
    while (at != ROOT && !trial->now->quotas[at].exists)
        at = parent_of(trial->model, at);
    return at;
}

static void add_up(const struct tenant_model *model, const struct tenancy *tenancy, size_t top,
                   uint64_t *nodes, uint64_t *bytes)
{
    const struct tenant_quota *quota = &tenancy->quotas[top];
    size_t end = quota->counting ? quota->counted + 1 : end_of(model, top);

    *nodes = *bytes = 0;
    for (size_t i = top; i < end; i++) {
        *nodes += tenancy->znodes[i].exists;
        *bytes += tenancy->znodes[i].exists ? tenancy->znodes[i].bytes : 0;
    }
}

static enum error grow(const struct trial *trial, size_t at, uint64_t more_nodes,
                       uint64_t more_bytes)
{
    size_t top = quota_over(trial, at);
    uint64_t nodes, bytes;

    if (trial->deferred || top == ROOT || trial->now->quotas[top].counting)
        return ERROR_OK;
    const struct tenant_quota *quota = &trial->now->quotas[top];
    add_up(trial->model, trial->now, top, &nodes, &bytes);
    return (more_nodes > 0 && nodes + more_nodes > quota->max_nodes) ||
                   (more_bytes > 0 && bytes + more_bytes > quota->max_bytes)
               ? ERROR_QUOTA_EXCEEDED
               : ERROR_OK;
}

// Returns two bits per subtree, one for znodes and one for bytes. A bit is set if the amount is
// above both the limit and its value before the command.
static uint64_t excess(const struct tenant_model *model, const struct tenancy *before)
{
    uint64_t bits = 0, nodes, bytes, nodes_before, bytes_before;

    _Static_assert(2 * TENANT_ZNODES <= 64, "two bits for each znode");
    for (size_t top = 0; top < TENANT_ZNODES; top++) {
        const struct tenant_quota *quota = &before->quotas[top];
        if (!quota->exists || quota->counting)
            continue;
        add_up(model, before, top, &nodes_before, &bytes_before);
        add_up(model, &model->now, top, &nodes, &bytes);
        bits |= (uint64_t)(nodes > quota->max_nodes && nodes > nodes_before) << 2 * top;
        bits |= (uint64_t)(bytes > quota->max_bytes && bytes > bytes_before) << (2 * top + 1);
    }
    return bits;
}

static void count_some(const struct trial *trial, struct tenant_quota *quota)
{
    size_t end = end_of(trial->model, trial->at);
    uint32_t found = 0;

    for (size_t i = quota->counted + 1; i < end && found < trial->model->world->swarm.quota_step;
         i++) {
        if (!trial->now->znodes[i].exists)
            continue;
        found++;
        quota->counted = i;
    }
    quota->counting = found == trial->model->world->swarm.quota_step;
}

static enum error put_quota(struct trial *trial)
{
    struct tenant_quota *quota = &trial->now->quotas[trial->at];
    size_t end = end_of(trial->model, trial->at);

    if (!quota->exists) {
        bool nested = quota_over(trial, trial->at) != ROOT;
        for (size_t i = trial->at; i < end; i++)
            nested = nested || trial->now->quotas[i].exists;
        if (nested)
            return ERROR_BAD_ARGUMENTS;
        if (!trial->now->znodes[trial->at].exists)
            return ERROR_NO_NODE;
        *quota = (struct tenant_quota){.exists = true, .counted = trial->at};
        count_some(trial, quota);
        trial->result.flags |= RESULT_CREATED;
    }
    quota->max_nodes = trial->op->quota.max_nodes;
    quota->max_bytes = trial->op->quota.max_bytes;
    return ERROR_OK;
}

static enum error delete_quota(struct trial *trial)
{
    if (!trial->now->quotas[trial->at].exists)
        return ERROR_NOT_FOUND;
    trial->now->quotas[trial->at].exists = false;
    return ERROR_OK;
}

static enum error count_quota(struct trial *trial)
{
    struct tenant_quota *quota = &trial->now->quotas[trial->at];

    if (quota->exists && quota->counting)
        count_some(trial, quota);
    else
        trial->result.flags |= RESULT_NO_EFFECT;
    return ERROR_OK;
}

// ---- Znodes -------------------------------------------------------------------------------------

static void restart_ttl(const struct trial *trial, struct tenant_znode *znode)
{
    znode->due_us = trial->entry->log_time_us + znode->ttl_ms * 1000;
}

static enum error insert(struct trial *trial, size_t at, const struct op *op)
{
    size_t parent = parent_of(trial->model, at);
    enum error error = grow(trial, at, 1, op->data_length);

    if (error != ERROR_OK)
        return error;
    struct tenant_znode *znode = &trial->now->znodes[at];
    *znode = (struct tenant_znode){.exists = true,
                                   .kind = op->kind,
                                   .bytes = (uint32_t)op->data_length,
                                   .mzxid = trial->zxid,
                                   .ttl_ms = op->ttl_ms};
    set_list(znode, op->acl);
    restart_ttl(trial, znode);
    if (parent != ROOT)
        trial->now->znodes[parent].had_children = true;
    return ERROR_OK;
}

static enum error make_parents(struct trial *trial, size_t at)
{
    const struct op empty = {0};

    if (at == ROOT || trial->now->znodes[at].exists)
        return ERROR_OK;
    enum error error = make_parents(trial, parent_of(trial->model, at));
    return error != ERROR_OK ? error : insert(trial, at, &empty);
}

static enum error create(struct trial *trial)
{
    size_t parent = parent_of(trial->model, trial->at), nearest = parent;

    while (nearest != ROOT && !trial->now->znodes[nearest].exists)
        nearest = parent_of(trial->model, nearest);
    if (nearest != parent && (trial->op->flags & OP_PARENTS) == 0)
        return ERROR_NO_NODE;
    if (!may(trial, nearest, PERMISSION_CREATE))
        return ERROR_NO_AUTH;
    if (is_too_long(trial))
        return ERROR_BAD_PATH;
    if (trial->now->znodes[trial->at].exists)
        return ERROR_NODE_EXISTS;
    enum error error = make_parents(trial, parent);
    return error != ERROR_OK ? error : insert(trial, trial->at, trial->op);
}

static enum error set(struct trial *trial)
{
    struct tenant_znode *znode = &trial->now->znodes[trial->at];
    size_t length = trial->op->data_length;

    if (!znode->exists)
        return ERROR_NO_NODE;
    if (!may(trial, trial->at, PERMISSION_WRITE))
        return ERROR_NO_AUTH;
    enum error error = grow(trial, trial->at, 0, length > znode->bytes ? length - znode->bytes : 0);
    if (error != ERROR_OK)
        return error;
    znode->bytes = (uint32_t)length;
    znode->mzxid = trial->zxid;
    znode->version++;
    if (znode->kind == ZNODE_TTL)
        restart_ttl(trial, znode);
    return ERROR_OK;
}

static enum error put(struct trial *trial)
{
    bool exists = trial->now->znodes[trial->at].exists;

    trial->result.flags |= exists ? 0 : RESULT_CREATED;
    return exists ? set(trial) : create(trial);
}

static enum error check(const struct trial *trial)
{
    const struct tenant_znode *znode = &trial->now->znodes[trial->at];

    if (!znode->exists)
        return ERROR_NO_NODE;
    if (!may(trial, trial->at, PERMISSION_READ))
        return ERROR_NO_AUTH;
    return trial->op->version == -1 || trial->op->version == znode->version ? ERROR_OK
                                                                            : ERROR_BAD_VERSION;
}

static enum error set_list_of(struct trial *trial)
{
    struct tenant_znode *znode = &trial->now->znodes[trial->at];

    if (!znode->exists)
        return ERROR_NO_NODE;
    if (!may(trial, trial->at, PERMISSION_ADMIN))
        return ERROR_NO_AUTH;
    if (trial->op->version != -1 && trial->op->version != znode->list_version)
        return ERROR_BAD_VERSION;
    set_list(znode, trial->op->acl);
    znode->list_version++;
    return ERROR_OK;
}

// All tenants are operators, so no access list refuses a mark.
static enum error mark(struct trial *trial)
{
    struct tenant_znode *znode = &trial->now->znodes[trial->at];

    if (!znode->exists)
        trial->result.flags |= RESULT_NO_EFFECT;
    else if ((trial->op->flags & OP_MUST_NOT_EXIST) != 0 && znode->marked != 0)
        return ERROR_PRECONDITION_FAILED;
    znode->remarked = trial->op->type == OP_MARK_FINISHED ? 0 : trial->zxid;
    if (znode->marked == 0 || znode->remarked == 0)
        znode->marked = znode->remarked;
    return ERROR_OK;
}

// ---- Deletes ------------------------------------------------------------------------------------

static void remove_znode(struct trial *trial, size_t at)
{
    size_t parent = parent_of(trial->model, at);

    trial->now->znodes[at].exists = false;
    if (parent != ROOT && trial->now->znodes[parent].kind == ZNODE_CONTAINER)
        restart_ttl(trial, &trial->now->znodes[parent]);
}

static enum error check_deletable(const struct trial *trial)
{
    const struct tenant_znode *znode = &trial->now->znodes[trial->at];
    size_t parent = parent_of(trial->model, trial->at);

    if (parent != ROOT && !trial->now->znodes[parent].exists)
        return ERROR_NO_NODE;
    if (!may(trial, parent, PERMISSION_DELETE))
        return ERROR_NO_AUTH;
    if (!znode->exists)
        return ERROR_NO_NODE;
    return trial->op->version == -1 || trial->op->version == znode->version ? ERROR_OK
                                                                            : ERROR_BAD_VERSION;
}

static enum error delete_one(struct trial *trial)
{
    enum error error = check_deletable(trial);

    if (error != ERROR_OK)
        return error;
    if (first_below(trial, trial->at) != ROOT)
        return ERROR_NOT_EMPTY;
    remove_znode(trial, trial->at);
    return ERROR_OK;
}

static bool may_empty(const struct trial *trial, size_t at)
{
    return first_below(trial, at) == ROOT || may(trial, at, PERMISSION_DELETE);
}

// The check for an all-or-nothing delete: searches level by level for a znode whose children may
// not be deleted, until the limit is exceeded.
static enum error check_subtree(const struct trial *trial)
{
    size_t end = end_of(trial->model, trial->at);
    uint32_t seen = weight_of(trial->model, trial->at), all = 0;

    if (!may_empty(trial, trial->at))
        return ERROR_NO_AUTH;
    for (size_t i = trial->at; i < end; i++)
        all += trial->now->znodes[i].exists ? weight_of(trial->model, i) : 0;
    for (size_t i = trial->at + 1; i < end && seen <= trial->op->limit; i++) {
        if (!trial->now->znodes[i].exists || parent_of(trial->model, i) != trial->at)
            continue;
        seen += weight_of(trial->model, i);
        if (!may_empty(trial, i))
            return ERROR_NO_AUTH;
    }
    return all > trial->op->limit ? ERROR_TOO_MANY_NODES : ERROR_OK;
}

// Deletes leaves first, until the limit is reached or a permission is missing.
static enum error delete_tree(struct trial *trial)
{
    enum error error = check_deletable(trial);
    uint32_t work = 0;

    if (error == ERROR_OK && (trial->op->flags & OP_PARTIAL) == 0)
        error = check_subtree(trial);
    if (error != ERROR_OK)
        return error;
    while (trial->now->znodes[trial->at].exists && work < trial->op->limit) {
        size_t leaf = trial->at, below;
        while ((below = first_below(trial, leaf)) != ROOT) {
            if (!may_empty(trial, leaf)) {
                trial->result.flags |= RESULT_MORE;
                return trial->result.deleted > 0 ? ERROR_OK : ERROR_NO_AUTH;
            }
            leaf = below;
        }
        remove_znode(trial, leaf);
        trial->result.deleted++;
        work += weight_of(trial->model, leaf);
    }
    trial->result.flags |= trial->now->znodes[trial->at].exists ? RESULT_MORE : 0;
    return ERROR_OK;
}

static enum error delete_and_mark(struct trial *trial)
{
    enum error error = delete_tree(trial);
    bool is_part = trial->result.deleted > 0 && (trial->result.flags & RESULT_MORE) != 0;

    return is_part && trial->format >= FORMAT_21 ? mark(trial) : error;
}

// The tenants' containers with an odd retention stand for those of locks and groups.
static bool is_claimed(const struct tenant_znode *znode)
{
    return znode->kind == ZNODE_CONTAINER && znode->ttl_ms % 2 == 1 &&
           znode->version + znode->list_version > 0;
}

static enum error reap(struct trial *trial)
{
    const struct tenant_znode *znode = &trial->now->znodes[trial->at];
    bool waits = znode->exists && first_below(trial, trial->at) == ROOT &&
                 (znode->kind == ZNODE_TTL || znode->had_children);

    if (trial->format >= FORMAT_20 && is_claimed(znode))
        waits = false;
    if (waits && znode->kind == trial->op->kind && znode->mzxid == trial->op->match[0] &&
        znode->due_us <= trial->entry->log_time_us) {
        remove_znode(trial, trial->at);
        trial->result.deleted = 1;
    } else {
        trial->result.flags |= RESULT_NO_EFFECT;
    }
    return ERROR_OK;
}

// ---- Kept histories -----------------------------------------------------------------------------

static bool is_kept(const char *kept, const struct op *op)
{
    return strlen(kept) == op->path_length && memcmp(kept, op->path, op->path_length) == 0;
}

static enum error keep(struct trial *trial)
{
    const struct op *op = trial->op;
    char *room = NULL;

    for (size_t i = 0; i < PASTS_MAX; i++) {
        char *kept = trial->now->kept[i];
        size_t length = strlen(kept);
        if (length == 0) {
            room = kept;
        } else if (is_kept(kept, op)) {
            trial->result.flags |= RESULT_NO_EFFECT;
            return ERROR_OK;
        } else if (path_is_within(kept, length, op->path, op->path_length) ||
                   path_is_within(op->path, op->path_length, kept, length)) {
            return ERROR_BAD_ARGUMENTS;
        }
    }
    if (room == NULL)
        return ERROR_BAD_ARGUMENTS;
    memcpy(room, op->path, op->path_length);
    return ERROR_OK;
}

static enum error forget(struct trial *trial)
{
    for (size_t i = 0; i < PASTS_MAX; i++) {
        if (is_kept(trial->now->kept[i], trial->op)) {
            memset(trial->now->kept[i], 0, KEPT_BYTES);
            return ERROR_OK;
        }
    }
    return ERROR_HISTORY_GONE;
}

// ---- Commands -----------------------------------------------------------------------------------

static enum error execute(struct trial *trial)
{
    uint8_t type = trial->op->type;

    if ((type == OP_CHECK || type == OP_SET || type == OP_PUT || type == OP_SET_ACL) &&
        is_too_long(trial))
        return ERROR_BAD_PATH;
    switch (trial->op->type) {
    case OP_CHECK:
        return check(trial);
    case OP_CREATE:
        return create(trial);
    case OP_SET:
        return set(trial);
    case OP_DELETE:
        return delete_one(trial);
    case OP_PUT:
        return put(trial);
    case OP_DELETE_TREE:
        return delete_and_mark(trial);
    case OP_MARK_UNFINISHED:
    case OP_MARK_FINISHED:
        return mark(trial);
    case OP_REAP:
        return reap(trial);
    case OP_SET_ACL:
        return set_list_of(trial);
    case OP_HISTORY_KEEP:
        return keep(trial);
    case OP_HISTORY_FORGET:
        return forget(trial);
    case OP_HISTORY_ERASE: // model_erase.c checks its effect
        return ERROR_OK;
    case OP_QUOTA_PUT:
        return put_quota(trial);
    case OP_QUOTA_DELETE:
        return delete_quota(trial);
    default:
        return count_quota(trial);
    }
}

static void check_done(const struct trial *trial, const struct op_result *done)
{
    const uint8_t flags = RESULT_CREATED | RESULT_MORE | RESULT_NO_EFFECT;
    bool counts_znodes = trial->op->type != OP_HISTORY_ERASE;

    if ((counts_znodes && done->deleted != trial->result.deleted) ||
        ((done->flags ^ trial->result.flags) & flags) != 0)
        DIFFERS(trial->model,
                "operation %u on %.*s at slot %" PRIu64
                " deleted %u with flags %x instead of %u with %x",
                trial->op->type, (int)trial->op->path_length, trial->op->path, trial->entry->slot,
                done->deleted, done->flags & flags, trial->result.deleted,
                trial->result.flags & flags);
}

// `number` is the index of the operation that must fail, or UINT32_MAX.
static void check_error(const struct trial *trial, const struct result *result, uint32_t number,
                        enum error error)
{
    if (result->failed_op != number || (number != UINT32_MAX && result->error != error))
        DIFFERS(trial->model,
                "a command of slot %" PRIu64
                " up to operation %u on %.*s is answered with %s (at index %d) instead of %s (at "
                "index %d)",
                trial->entry->slot, trial->op->type, (int)trial->op->path_length, trial->op->path,
                error_entry((enum error)result->error)->slug, (int)result->failed_op,
                error_entry(error)->slug, (int)number);
}

// Returns the first operation whose excess lasts to the end of the command, or UINT32_MAX. `after`
// has the excess after each operation.
static uint32_t first_to_exceed(const uint64_t *after, uint32_t count)
{
    uint64_t lasting = UINT64_MAX;
    uint32_t first = UINT32_MAX;

    while (count > 0 && (lasting &= after[--count]) != 0)
        first = count;
    return first;
}

static bool is_on_history(const struct op *op)
{
    return op_subject(op->type) == ON_HISTORY;
}

void tenant_model_execute(struct tenant_model *model, const struct entry *entry, uint32_t format,
                          struct command command, const struct result *result)
{
    struct trial trial = {.model = model,
                          .now = &model->now,
                          .entry = entry,
                          .format = format,
                          .requester = &command.requester,
                          .deferred = format >= FORMAT_19,
                          .zxid = result->zxid};
    const struct tenancy before = model->now;
    struct result results = *result;
    enum error error = ERROR_OK;
    uint32_t failed = UINT32_MAX;
    uint64_t after[TENANT_OPS_MAX];
    struct op_result done;
    struct op op = {0};

    for (uint32_t i = 0; i < command.op_count && error == ERROR_OK; i++) {
        command_next_op(&command, &op);
        trial.op = &op;
        trial.at = index_of(model, op.path, op.path_length);
        trial.result = (struct op_result){0};
        if (trial.at == ROOT && !is_on_history(&op))
            return; // not in the tenants' subtrees
        error = execute(&trial);
        failed = error != ERROR_OK ? i : UINT32_MAX;
        after[i] = excess(model, &before);
        result_next_op(&results, &done);
        if (result->error == ERROR_OK)
            check_done(&trial, &done);
    }
    if (error == ERROR_OK && trial.deferred && op_subject(op.type) == ON_ZNODE) {
        failed = first_to_exceed(after, command.op_count);
        error = failed != UINT32_MAX ? ERROR_QUOTA_EXCEEDED : ERROR_OK;
    }
    check_error(&trial, result, failed, error);
    if (error != ERROR_OK)
        model->now = before;
}

// ---- Comparing ----------------------------------------------------------------------------------

static bool find_mark(void *context, const struct unfinished *mark)
{
    struct unfinished *wanted = context;

    if (mark->path_length == wanted->path_length) // neither above nor below
        *wanted = *mark;
    return true;
}

static void compare_znode(const struct tenant_model *model, struct view *view, size_t at)
{
    const struct tenant_znode *expected = &model->now.znodes[at];
    const char *path = model->paths[at];
    struct znode found;
    bool exists = view_get(view, path, strlen(path), false, &found) == ERROR_OK;

    if (exists != expected->exists)
        DIFFERS(model, "%s %s", path, exists ? "exists" : "does not exist");
    struct unfinished mark = {.path_length = strlen(path)};
    if (view_marks(view, MARK_OPEN, path, strlen(path), find_mark, &mark) != ERROR_OK ||
        mark.czxid != (exists ? expected->marked : 0) ||
        (exists && mark.mzxid != expected->remarked))
        DIFFERS(model, "%s has the wrong mark of an unfinished change", path);
    if (!exists)
        return;
    if (found.stat.version != expected->version || found.stat.mzxid != expected->mzxid ||
        found.stat.aversion != expected->list_version ||
        found.stat.data_length != expected->bytes ||
        found.kind != (is_claimed(expected) ? ZNODE_PERSISTENT : expected->kind))
        DIFFERS(model, "%s has the wrong version, length or kind", path);
    if (found.acl.length != expected->list_length ||
        (found.acl.length > 0 && memcmp(found.acl.data, expected->list, found.acl.length) != 0))
        DIFFERS(model, "%s has the wrong access list", path);
}

struct quotas {
    const struct tenant_model *model;
    size_t at; // index of the next expected quota
};

static void pass_without(struct quotas *quotas)
{
    while (quotas->at < TENANT_ZNODES && !quotas->model->now.quotas[quotas->at].exists)
        quotas->at++;
}

static bool compare_quota(void *context, const struct quota *found)
{
    struct quotas *quotas = context;
    const struct tenant_model *model = quotas->model;
    uint64_t nodes, bytes;

    pass_without(quotas);
    if (index_of(model, found->path, found->path_length) != quotas->at)
        DIFFERS(model, "%.*s has a quota out of order", (int)found->path_length, found->path);
    const struct tenant_quota *expected = &model->now.quotas[quotas->at];
    add_up(model, &model->now, quotas->at, &nodes, &bytes);
    if (found->nodes != nodes || found->bytes != bytes || found->counting != expected->counting ||
        found->max_nodes != expected->max_nodes || found->max_bytes != expected->max_bytes)
        DIFFERS(model,
                "the quota of %s counts %" PRIu64 " znodes with %" PRIu64
                " bytes instead of %" PRIu64 " with %" PRIu64,
                model->paths[quotas->at], found->nodes, found->bytes, nodes, bytes);
    quotas->at++;
    return true;
}

void tenant_model_compare(const struct tenant_model *model, struct view *view)
{
    struct quotas quotas = {.model = model};

    for (size_t i = 0; i < TENANT_ZNODES; i++)
        compare_znode(model, view, i);
    if (view_quotas(view, NULL, 0, compare_quota, &quotas) != ERROR_OK)
        DIFFERS(model, "the quotas cannot be read%s", "");
    pass_without(&quotas);
    if (quotas.at != TENANT_ZNODES)
        DIFFERS(model, "%s has lost its quota", model->paths[quotas.at]);
}
