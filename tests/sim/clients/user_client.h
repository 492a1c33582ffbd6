// SPDX-License-Identifier: Apache-2.0
// A client that acts as a user with a token. Root creates the user. The client sends permitted and
// forbidden writes, and creates and deletes tokens. Its user may be deleted while writes are in
// flight. Some writes use a login instead of the token, and users compete for the logins.
#pragma once

#include "tests/sim/clients/workload.h"

enum { USER_LOGINS = 3 };
extern const char *const user_logins[USER_LOGINS];

struct user_client {
    uint32_t number; // number in the user's name; several clients share a user
    uint64_t user;   // the user's id
    uint64_t token;  // id of the current token; 0 if there is none
    uint64_t maker;  // id of the previous token, which may have created the current one
};

// Returns whether the client's next request is by or about its user. If so, stores the command in
// `operation`.
bool user_client_begin(struct world *world, struct user_client *user_client,
                       struct operation *operation);
// Updates the client with the result of a finished operation.
void user_client_end(struct user_client *user_client, const struct operation *operation);
