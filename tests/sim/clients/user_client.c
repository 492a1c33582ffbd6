// SPDX-License-Identifier: Apache-2.0
// The requests of clients that act as users. Each command contains a unique number: as its data, as
// the hash of a token, or as a label.
#include "tests/sim/clients/user_client.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "storage/state/access.h"
#include "tests/sim/releases.h"

enum { USERS = 3, ZNODES = 3, NAME_BYTES = 16, TTL_MAX = 400 };

struct text {
    char name[NAME_BYTES];
    uint8_t number[8];
    uint8_t hash[TOKEN_HASH_BYTES];
};

static const struct requester root = {.kind = REQUESTER_ROOT};

const char *const user_logins[USER_LOGINS] = {"sasl:l", "sasl:l0", "sasl:l/1@R"};

static void encode(struct operation *operation, struct requester requester, const struct op *op)
{
    const struct command command = {.op_count = 1, .requester = requester};
    struct buffer encoded = {0};

    command_encode_begin(&encoded, &command);
    command_encode_op(&encoded, op);
    operation->command = blob_copy(encoded.data, encoded.length);
    buffer_deinit(&encoded);
}

static struct op access_op(struct world *world, const struct user_client *user_client,
                           enum op_type type, struct text *text)
{
    bytes_put_u64(text->number, workload_number(world));
    memset(text->hash, 0, sizeof text->hash);
    memcpy(text->hash, text->number, sizeof text->number);
    snprintf(text->name, sizeof text->name, "u%u", user_client->number);
    return (struct op){.type = (uint8_t)type,
                       .access = {.user = text->name,
                                  .user_length = strlen(text->name),
                                  .label = (const char *)text->number,
                                  .label_length = sizeof text->number}};
}

// Creates or changes the user, with random grants for some of the znodes that these clients write.
// A change can also set logins, which nodes refuse before format 20.
static void put_user(struct world *world, const struct user_client *user_client,
                     struct operation *operation, bool with_token)
{
    static const char *const paths[] = {"/g0", "/g1", "/"};
    struct grant grants[2];
    struct buffer list = {0}, logins = {0};
    const char *reason;
    struct text text;
    struct op op = access_op(world, user_client, OP_USER_PUT, &text);

    for (size_t i = 0; i < 2; i++) {
        const char *path = paths[(i + choose(&world->choices, 2)) % 2 + i];
        grants[i] =
            (struct grant){path, strlen(path), (uint8_t)choose(&world->choices, LEVEL_COUNT)};
    }
    size_t count = strcmp(grants[0].path, grants[1].path) == 0 ? 1 : 2;
    ASSERT(grants_write(&list, grants, count, &reason) == ERROR_OK);
    op.access.grants = list.data;
    op.access.grants_length = list.length;
    op.access.chosen = with_token;
    op.access.hash = with_token ? text.hash : NULL;
    op.access.sets_logins =
        !with_token && releases_reach(world, FORMAT_20) && choose(&world->choices, 2) == 1;
    for (size_t i = 0; i < USER_LOGINS && op.access.sets_logins; i++) {
        if (choose(&world->choices, 2) == 1)
            buffer_string(&logins, user_logins[i], strlen(user_logins[i]));
    }
    op.access.logins = (struct logins){logins.data, logins.length};
    encode(operation, root, &op);
    buffer_deinit(&list);
    buffer_deinit(&logins);
}

// Acts like a node that may lag: it does not know whether the user has this login.
static struct requester with_login(struct world *world, const struct user_client *user_client)
{
    const char *login = user_logins[choose(&world->choices, USER_LOGINS)];

    return (struct requester){.kind = REQUESTER_USER,
                              .user = user_client->user,
                              .sasl = login + strlen(LOGIN_SASL),
                              .sasl_length = strlen(login) - strlen(LOGIN_SASL),
                              .credential = requester_credential(login, strlen(login))};
}

static void write(struct world *world, struct requester requester, struct operation *operation)
{
    uint8_t number[8];
    char path[NAME_BYTES];

    snprintf(path, sizeof path, "/g%u", choose(&world->choices, ZNODES));
    bytes_put_u64(number, workload_number(world));
    const struct op op = {.type = OP_PUT,
                          .path = path,
                          .path_length = strlen(path),
                          .data = number,
                          .data_length = sizeof number,
                          .version = -1};
    encode(operation, requester, &op);
}

static void ask_about_tokens(struct world *world, const struct user_client *user_client,
                             struct requester requester, enum op_type type,
                             struct operation *operation)
{
    struct text text;
    struct op op = access_op(world, user_client, type, &text);
    bool by_himself = choose(&world->choices, 2) == 1;

    if (type == OP_TOKEN_MAKE) {
        op.access.hash = text.hash;
        op.access.ttl_ms = 1 + choose(&world->choices, TTL_MAX);
    } else {
        op.access.token = user_client->maker != 0 && choose(&world->choices, 2) == 1
                              ? user_client->maker
                              : user_client->token;
    }
    if (type == OP_TOKEN_EXPIRE) {
        op.access.user_length = 0;
        op.access.user_id = user_client->user;
        requester = (struct requester){.kind = REQUESTER_NODE};
    } else if (!by_himself) {
        requester = root;
    }
    encode(operation, requester, &op);
}

bool user_client_begin(struct world *world, struct user_client *user_client,
                       struct operation *operation)
{
    struct requester requester = {
        .kind = REQUESTER_USER, .user = user_client->user, .token = user_client->token};

    if (world->swarm.user_requests == 0 ||
        !choose_chance(&world->choices, world->swarm.user_requests))
        return false;
    operation->asks = ASKS_USER;
    operation->key = NO_KEY;
    if (user_client->token == 0) {
        user_client->number = choose(&world->choices, USERS);
        put_user(world, user_client, operation, true);
        return true;
    }
    uint32_t kind = choose(&world->choices, 32);
    if (kind < (releases_reach(world, FORMAT_20) ? 16 : 20))
        write(world, requester, operation);
    else if (kind < 18)
        write(world, with_login(world, user_client), operation);
    else if (kind < 20)
        put_user(world, user_client, operation, false);
    else if (kind < 24)
        ask_about_tokens(world, user_client, requester, OP_TOKEN_MAKE, operation);
    else if (kind < 26)
        ask_about_tokens(world, user_client, requester, OP_TOKEN_DELETE, operation);
    else if (kind < 29)
        ask_about_tokens(world, user_client, requester, OP_TOKEN_EXPIRE, operation);
    else if (kind < 31)
        put_user(world, user_client, operation, false);
    else
        ask_about_tokens(world, user_client, root, OP_USER_DELETE, operation);
    return true;
}

// A client that has created a token uses it from then on. It notices that its user or token is gone
// when a request fails.
void user_client_end(struct user_client *user_client, const struct operation *operation)
{
    struct result result;
    struct op_result done;

    if (operation->status != OPERATION_OK)
        return;
    ASSERT(result_decode(operation->result->data, operation->result->length, &result) == ERROR_OK);
    if (result.error == ERROR_UNAUTHENTICATED)
        user_client->token = 0;
    if (result.error != ERROR_OK)
        return;
    result_next_op(&result, &done);
    if ((done.flags & RESULT_HAS_ACCESS) != 0 && done.access.token != 0) {
        user_client->maker = user_client->token != 0 && user_client->user == done.access.user
                                 ? user_client->token
                                 : 0;
        user_client->user = done.access.user;
        user_client->token = done.access.token;
    }
}
