// SPDX-License-Identifier: Apache-2.0
// Users and tokens are kept in the order of creation, even after they end. Users write only
// children of "/" (user_client.c), so a grant covers a znode if it names its exact path or "/".
#include "tests/sim/checks/model_access.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/view/access.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/clients/user_client.h"

enum { GRANTS = 2, PATH_BYTES = 16 };

struct model_user {
    uint64_t id;
    char name[USER_NAME_MAX + 1];
    uint64_t ended; // zxid of the deletion; 0 while the user exists
};

// A user's grants from `zxid` on.
struct model_grants {
    uint64_t user;
    uint64_t zxid;
    size_t count;
    struct {
        char path[PATH_BYTES];
        uint8_t level;
    } all[GRANTS];
};

struct model_token {
    uint64_t id;
    uint64_t user;
    uint64_t maker;
    uint64_t due_us; // 0: never
    uint64_t ended;  // zxid of its end; 0 while it is valid
};

struct access_model {
    struct world *world;
    struct model_user *users;
    size_t user_count;
    struct model_token *tokens;
    size_t token_count;
    struct model_grants *grants; // sorted by zxid
    size_t grants_count;
    uint64_t owners[USER_LOGINS]; // the user that has each of user_logins; 0: none
};

#define DIFFERS(model, ...) world_fail((model)->world, SIM_CORRECTNESS, "access", __VA_ARGS__)

struct access_model *access_model_new(struct world *world)
{
    struct access_model *model = memory_zalloc(sizeof *model);

    model->world = world;
    return model;
}

void access_model_free(struct access_model *model)
{
    free(model->users);
    free(model->tokens);
    free(model->grants);
    free(model);
}

static struct model_user *user_of(const struct access_model *model, uint64_t id)
{
    for (size_t i = 0; i < model->user_count; i++) {
        if (model->users[i].id == id)
            return &model->users[i];
    }
    return NULL;
}

static struct model_user *named(const struct access_model *model, const struct access_op *op)
{
    for (size_t i = 0; i < model->user_count; i++) {
        struct model_user *user = &model->users[i];
        if (user->ended == 0 && strlen(user->name) == op->user_length &&
            memcmp(user->name, op->user, op->user_length) == 0)
            return user;
    }
    return NULL;
}

static struct model_token *token_of(const struct access_model *model, uint64_t id)
{
    for (size_t i = 0; i < model->token_count; i++) {
        if (model->tokens[i].id == id)
            return &model->tokens[i];
    }
    return NULL;
}

static bool names_login(const struct access_op *op, size_t index)
{
    return logins_contain(op->logins,
                          (struct login){user_logins[index], strlen(user_logins[index])});
}

// ---- Permissions --------------------------------------------------------------------------------

static const struct model_grants *grants_of(const struct access_model *model, uint64_t user,
                                            uint64_t zxid)
{
    size_t at = model->grants_count;

    while (at > 0 && (model->grants[at - 1].user != user || model->grants[at - 1].zxid > zxid))
        at--;
    return at > 0 ? &model->grants[at - 1] : NULL;
}

static uint8_t level_at(const struct access_model *model, uint64_t user, uint64_t zxid,
                        const char *path, size_t length)
{
    const struct model_grants *grants = grants_of(model, user, zxid);
    uint8_t level = LEVEL_NONE;

    for (size_t i = 0; grants != NULL && i < grants->count; i++) {
        if (strcmp(grants->all[i].path, "/") == 0)
            level = grants->all[i].level;
    }
    for (size_t i = 0; grants != NULL && i < grants->count; i++) {
        if (strlen(grants->all[i].path) == length && memcmp(grants->all[i].path, path, length) == 0)
            level = grants->all[i].level;
    }
    return level;
}

bool access_model_may_read(const struct access_model *model, const struct requester *requester,
                           uint64_t zxid, const char *path, size_t length)
{
    if (requester->kind != REQUESTER_USER)
        return true;
    const struct model_token *token = token_of(model, requester->token);
    return (token->ended == 0 || token->ended > zxid) &&
           level_at(model, requester->user, zxid, path, length) >= LEVEL_READ;
}

bool access_model_grants_set(const struct access_model *model, const struct requester *requester,
                             uint64_t after, uint64_t until)
{
    return requester->kind == REQUESTER_USER &&
           grants_of(model, requester->user, until)->zxid > after;
}

bool access_model_has_changed(const struct access_model *model, const struct requester *requester,
                              uint64_t after, uint64_t until)
{
    if (!access_model_grants_set(model, requester, after, until))
        return false;
    const struct model_grants *before = grants_of(model, requester->user, after);
    const struct model_grants *now = grants_of(model, requester->user, until);
    return before == NULL || before->count != now->count ||
           memcmp(before->all, now->all, sizeof now->all) != 0;
}

static void check_write(const struct access_model *model, const struct model_user *user,
                        const struct op *op, const struct result *result)
{
    bool may = level_at(model, user->id, UINT64_MAX, op->path, op->path_length) >= LEVEL_WRITE;

    if (may == (result->error == ERROR_NO_AUTH))
        DIFFERS(model,
                "user %" PRIu64 " may %swrite %.*s, but the answer at zxid %" PRIu64 " is %s",
                user->id, may ? "" : "not ", (int)op->path_length, op->path, result->zxid,
                error_entry((enum error)result->error)->slug);
}

static void check_taken(const struct access_model *model, const struct access_op *op,
                        const struct result *result)
{
    const struct model_user *user = named(model, op);
    bool taken = false;

    for (size_t i = 0; i < USER_LOGINS; i++)
        taken |= names_login(op, i) && model->owners[i] != 0 &&
                 (user == NULL || model->owners[i] != user->id);
    if (taken != (result->error == ERROR_CREDENTIAL_TAKEN))
        DIFFERS(model, "%s login is taken, but the answer at zxid %" PRIu64 " is %s",
                taken ? "a" : "no", result->zxid, error_entry((enum error)result->error)->slug);
}

static bool has_credential(const struct access_model *model, const struct requester *requester)
{
    if (requester->token != 0)
        return token_of(model, requester->token)->ended == 0;
    for (size_t i = 0; i < USER_LOGINS; i++) {
        if (requester->credential == requester_credential(user_logins[i], strlen(user_logins[i])))
            return model->owners[i] == requester->user;
    }
    return false;
}

void access_model_check(const struct access_model *model, struct command command,
                        const struct result *result)
{
    const struct requester *requester = &command.requester;
    struct op op;

    command_next_op(&command, &op);
    if (op.type == OP_USER_PUT)
        check_taken(model, &op.access, result);
    if (requester->kind != REQUESTER_USER)
        return;
    const struct model_user *user = user_of(model, requester->user);
    bool good = has_credential(model, requester) && user->ended == 0;
    if (good == (result->error == ERROR_UNAUTHENTICATED))
        DIFFERS(model,
                "the credential of user %" PRIu64 " (token %" PRIu64
                ") %s, but the answer at zxid %" PRIu64 " is %s",
                user->id, requester->token, good ? "is valid" : "has ended", result->zxid,
                error_entry((enum error)result->error)->slug);
    if (good && op.type == OP_PUT)
        check_write(model, user, &op, result);
}

// ---- Changes ------------------------------------------------------------------------------------

static void put_grants(struct access_model *model, const struct access_op *op, uint64_t user,
                       uint64_t zxid)
{
    struct grants rest = {op->grants, op->grants_length};
    struct model_grants grants = {.user = user, .zxid = zxid};
    struct grant grant;

    for (; grants_next(&rest, &grant); grants.count++) {
        memcpy(grants.all[grants.count].path, grant.path, grant.path_length);
        grants.all[grants.count].level = grant.level;
    }
    model->grants = memory_realloc(model->grants, (model->grants_count + 1) * sizeof grants);
    model->grants[model->grants_count++] = grants;
}

static void put_logins(struct access_model *model, const struct access_op *op, uint64_t user)
{
    for (size_t i = 0; i < USER_LOGINS; i++) {
        if (names_login(op, i))
            model->owners[i] = user;
        else if (model->owners[i] == user)
            model->owners[i] = 0;
    }
}

static void put_user(struct access_model *model, const struct access_op *op,
                     const struct access_result *left, uint64_t zxid)
{
    struct model_user *user = named(model, op);

    if (user == NULL) {
        model->users = memory_realloc(model->users, (model->user_count + 1) * sizeof *model->users);
        user = &model->users[model->user_count++];
        *user = (struct model_user){.id = left->user};
        memcpy(user->name, op->user, op->user_length);
    }
    if (user->id != left->user)
        DIFFERS(model, "%s is user %" PRIu64 ", not %" PRIu64, user->name, user->id, left->user);
    put_grants(model, op, user->id, zxid);
    put_logins(model, op, user->id);
}

static void add_token(struct access_model *model, const struct entry *entry,
                      const struct requester *requester, const struct access_op *op,
                      const struct access_result *left)
{
    struct model_token token = {.id = left->token, .user = left->user};

    if (op->ttl_ms != 0)
        token.due_us = entry->log_time_us + op->ttl_ms * 1000;
    // A token that a user creates depends on the token used for the request, unless that one is
    // independent and the user has `admin` on /.
    if (requester->kind == REQUESTER_USER) {
        const struct model_token *maker = token_of(model, requester->token);
        bool admin = maker->maker == 0 &&
                     level_at(model, requester->user, UINT64_MAX, "/", 1) == LEVEL_ADMIN;
        if (!admin) {
            token.maker = maker->id;
            if (maker->due_us != 0 && maker->due_us < token.due_us)
                token.due_us = maker->due_us;
        }
    }
    model->tokens = memory_realloc(model->tokens, (model->token_count + 1) * sizeof token);
    model->tokens[model->token_count++] = token;
}

static void end_token(struct access_model *model, uint64_t id, uint64_t zxid)
{
    for (size_t i = 0; i < model->token_count; i++) {
        struct model_token *token = &model->tokens[i];
        if (token->ended == 0 && (token->id == id || token->maker == id))
            token->ended = zxid;
    }
}

static void end_user(struct access_model *model, const struct access_op *op, uint64_t zxid)
{
    struct model_user *user = named(model, op);

    user->ended = zxid;
    put_logins(model, op, user->id); // the op names none
    for (size_t i = 0; i < model->token_count; i++) {
        if (model->tokens[i].user == user->id && model->tokens[i].ended == 0)
            model->tokens[i].ended = zxid;
    }
}

static void expire_perhaps(struct access_model *model, const struct entry *entry,
                           const struct access_op *op, const struct op_result *done, uint64_t zxid)
{
    const struct model_token *token = token_of(model, op->token);
    bool ends = token->ended == 0 && token->due_us != 0 && token->due_us <= entry->log_time_us;

    if (ends == ((done->flags & RESULT_NO_EFFECT) != 0))
        DIFFERS(model,
                "the lifetime of token %" PRIu64 " is %s at slot %" PRIu64
                ", but the result says otherwise",
                token->id, ends ? "over" : "not over", entry->slot);
    if (ends)
        end_token(model, token->id, zxid);
}

void access_model_execute(struct access_model *model, const struct entry *entry,
                          const struct requester *requester, const struct op *op,
                          const struct op_result *done, uint64_t zxid)
{
    switch (op->type) {
    case OP_USER_PUT:
        put_user(model, &op->access, &done->access, zxid);
        if (done->access.token != 0)
            add_token(model, entry, requester, &op->access, &done->access);
        break;
    case OP_USER_DELETE:
        end_user(model, &op->access, zxid);
        break;
    case OP_TOKEN_MAKE:
        add_token(model, entry, requester, &op->access, &done->access);
        break;
    case OP_TOKEN_DELETE:
        end_token(model, op->access.token, zxid);
        break;
    default:
        expire_perhaps(model, entry, &op->access, done, zxid);
        break;
    }
}

// ---- Comparing ----------------------------------------------------------------------------------

struct counted {
    size_t users;
    size_t tokens;
};

static bool count_user(void *context, const struct user *user)
{
    struct counted *counted = context;

    counted->users++;
    counted->tokens += user->token_count;
    return true;
}

void access_model_compare(const struct access_model *model, struct view *view)
{
    struct counted found = {0}, expected = {0};

    for (size_t i = 0; i < model->user_count; i++)
        expected.users += model->users[i].ended == 0;
    for (size_t i = 0; i < model->token_count; i++)
        expected.tokens += model->tokens[i].ended == 0;
    if (view_users(view, NULL, 0, count_user, &found) != ERROR_OK ||
        found.users != expected.users || found.tokens != expected.tokens)
        DIFFERS(model, "there are %zu users with %zu tokens instead of %zu with %zu", found.users,
                found.tokens, expected.users, expected.tokens);
    for (size_t i = 0; i < USER_LOGINS; i++) {
        struct user user = {0};
        view_user_of_login(view, user_logins[i], strlen(user_logins[i]), &user);
        if (user.id != model->owners[i])
            DIFFERS(model, "%s belongs to user %" PRIu64 ", not %" PRIu64, user_logins[i], user.id,
                    model->owners[i]);
    }
}
