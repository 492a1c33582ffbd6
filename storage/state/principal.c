// SPDX-License-Identifier: Apache-2.0
// Looks up a requester, and checks what its grants allow.
#include <string.h>

#include "storage/state/access_rows.h"
#include "storage/state/path.h"
#include "storage/state/view_internal.h"

#define TOP "/", 1

// ---- Looking up a requester --------------------------------------------------------------------

static enum error read_user(struct transaction *transaction, struct principal *principal)
{
    const struct requester *requester = &principal->requester;
    struct token token = {0};
    struct user user;

    enum error error = user_read(transaction, requester->user, &user);
    if (error == ERROR_OK && requester->token != 0)
        error = token_read(transaction, requester->user, requester->token, &token);
    if (error != ERROR_OK)
        return error == ERROR_NOT_FOUND ? ERROR_UNAUTHENTICATED : error;
    memcpy(principal->name, user.name, sizeof user.name);
    principal->dependent = token.dependent;
    if (requester->token == 0)
        buffer_append(&principal->subject, user.subject, user.subject_length);
    principal->requests_per_s = user.requests_per_s;
    if (token.label_length > 0)
        memcpy(principal->label, token.label, token.label_length);
    principal->label[token.label_length] = '\0';
    if (token.narrowed)
        grants_merge(&principal->grants, user.grants, token.grants);
    else
        buffer_append(&principal->grants, user.grants.data, user.grants.length);
    return ERROR_OK;
}

enum error principal_read(struct transaction *transaction, const struct requester *requester,
                          struct principal *principal)
{
    principal->requester = *requester;
    principal->dependent = false;
    principal->requests_per_s = 0;
    memset(principal->name, 0, sizeof principal->name);
    principal->label[0] = '\0';
    buffer_clear(&principal->grants);
    buffer_clear(&principal->subject);
    if (requester->kind == REQUESTER_USER)
        return read_user(transaction, principal);
    if (requester->kind == REQUESTER_ROOT)
        memcpy(principal->name, USER_ROOT, sizeof USER_ROOT);
    return ERROR_OK;
}

enum error view_principal(struct view *view, const struct requester *requester,
                          struct principal *principal)
{
    return principal_read(&view->transaction, requester, principal);
}

void principal_deinit(struct principal *principal)
{
    buffer_deinit(&principal->grants);
    buffer_deinit(&principal->subject);
}

// ---- Permissions -------------------------------------------------------------------------------

static struct grants grants_of(const struct principal *principal)
{
    return (struct grants){principal->grants.data, principal->grants.length};
}

// Returns the level of a requester that is not a user, and so has no grants.
static enum level level_of_kind(enum requester_kind kind)
{
    static const uint8_t levels[] = {[REQUESTER_NODE] = LEVEL_NONE,
                                     [REQUESTER_OPEN] = LEVEL_WRITE,
                                     [REQUESTER_USER] = LEVEL_NONE,
                                     [REQUESTER_ROOT] = LEVEL_ADMIN,
                                     [REQUESTER_ANONYMOUS] = LEVEL_NONE};

    return (enum level)levels[kind];
}

enum level principal_level(const struct principal *principal, const char *path, size_t length,
                           struct grant *because)
{
    if (because != NULL)
        *because = (struct grant){0};
    if (principal->requester.kind != REQUESTER_USER)
        return level_of_kind((enum requester_kind)principal->requester.kind);
    enum level level = grants_level(grants_of(principal), path, length, because);
    return level == LEVEL_NONE && path_is_reserved(path, length) ? LEVEL_READ : level;
}

enum level principal_lowest(const struct principal *principal, const char *path, size_t length,
                            struct grant *because)
{
    if (because != NULL)
        *because = (struct grant){0};
    if (principal->requester.kind != REQUESTER_USER)
        return level_of_kind((enum requester_kind)principal->requester.kind);
    return grants_lowest(grants_of(principal), path, length, because);
}

enum error principal_refusal(const struct principal *principal)
{
    bool anonymous = principal->requester.kind == REQUESTER_NODE ||
                     principal->requester.kind == REQUESTER_ANONYMOUS ||
                     strcmp(principal->name, USER_ANONYMOUS) == 0;

    return anonymous ? ERROR_UNAUTHENTICATED : ERROR_NO_AUTH;
}

enum error principal_permits(const struct principal *principal, const struct op *op)
{
    size_t length = op->path_length;
    enum level needed = op->type == OP_CHECK ? LEVEL_READ : LEVEL_WRITE, level;

    if (op->type == OP_CREATE && (op->flags & OP_SEQUENTIAL) != 0)
        length = path_parent_length(op->path, length);
    if (op->type == OP_DELETE_TREE)
        level = principal_lowest(principal, op->path, length, NULL);
    else
        level = principal_level(principal, op->path, length, NULL);
    return level >= needed ? ERROR_OK : principal_refusal(principal);
}

enum error principal_permits_path(const struct principal *principal, const char *path,
                                  size_t reached, size_t length)
{
    while (reached < length && principal->requester.kind == REQUESTER_USER) {
        size_t start = reached + (reached > 1); // the root's path already includes the slash
        const char *slash = memchr(path + start, '/', length - start);
        reached = slash != NULL ? (size_t)(slash - path) : length;
        if (principal_level(principal, path, reached, NULL) < LEVEL_WRITE)
            return principal_refusal(principal);
    }
    return ERROR_OK;
}

bool principal_writes(const struct principal *principal)
{
    struct grants rest = grants_of(principal);
    struct grant grant;
    bool writes = level_of_kind((enum requester_kind)principal->requester.kind) >= LEVEL_WRITE;

    while (!writes && grants_next(&rest, &grant))
        writes = grant.level >= LEVEL_WRITE;
    return writes;
}

bool principal_operates(const struct principal *principal)
{
    return principal->requester.kind == REQUESTER_OPEN ||
           principal_level(principal, TOP, NULL) == LEVEL_ADMIN;
}

uint64_t principal_owner(const struct principal *principal)
{
    if (principal->requester.kind == REQUESTER_ROOT)
        return UINT64_MAX;
    return strcmp(principal->name, USER_ANONYMOUS) == 0 ? 0 : principal->requester.user;
}
