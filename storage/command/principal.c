// SPDX-License-Identifier: Apache-2.0
// Checks what the grants of a requester allow.
#include "storage/command/principal.h"

#include <string.h>

#include "storage/command/path.h"

#define TOP "/", 1

bool user_name_valid(const char *name, size_t length)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789";

    if (length == 0 || length > USER_NAME_MAX ||
        memchr(letters, name[0], sizeof letters - 1) == NULL)
        return false;
    for (size_t i = 1; i < length; i++) {
        if (memchr(letters, name[i], sizeof letters - 1) == NULL &&
            memchr("._-", name[i], 3) == NULL)
            return false;
    }
    return length != strlen(USER_ROOT) || memcmp(name, USER_ROOT, length) != 0;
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
