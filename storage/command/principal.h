// SPDX-License-Identifier: Apache-2.0
// The names of users, and what the grants of a requester allow.
#pragma once

#include "storage/command/command.h"
#include "storage/command/grants.h"

enum {
    USER_NAME_MAX = 64,     // [a-z0-9][a-z0-9._-]*
    USER_SUBJECT_MAX = 500, // bytes of a certificate's subject
    TOKEN_LABEL_MAX = 200,  // bytes
};

// Requests without a credential run as this user, if it exists. It has no tokens.
#define USER_ANONYMOUS "anonymous"
// Reserved: no user can have this name.
#define USER_ROOT      "root"

bool user_name_valid(const char *name, size_t length);

// A requester with its permissions, valid for one generation. Zero it before the first lookup.
struct principal {
    struct requester requester;   // the requester that was looked up
    bool dependent;               // the token is dependent (see struct token)
    uint32_t requests_per_s;      // the user's rate limit
    char name[USER_NAME_MAX + 1]; // the user's name, or "root"; "" if the requester is neither
    struct buffer grants;         // what both the user and the token allow; owned
    struct buffer subject; // the user's certificate subject; empty if a token was used. Owned
    char label[TOKEN_LABEL_MAX + 1]; // the token's label, for display
};
void principal_deinit(struct principal *principal);

// Returns the access level at a path. Root has LEVEL_ADMIN, and REQUESTER_OPEN has LEVEL_WRITE.
// Every user has at least LEVEL_READ at and below /zookeeper.
enum level principal_level(const struct principal *principal, const char *path, size_t length,
                           struct grant *because);
// Returns the lowest access level at or below the path, for a recursive delete.
enum level principal_lowest(const struct principal *principal, const char *path, size_t length,
                            struct grant *because);
// Checks that the grants allow a client's operation on znodes, without reading the tree. Each
// operation of a multi is checked separately. A sequential create is checked at the parent's path;
// use principal_permits_path for its final name, and for ancestors that an operation creates.
// Errors: NO_AUTH; UNAUTHENTICATED if the client gave no credential.
enum error principal_permits(const struct principal *principal, const struct op *op);
enum error principal_refusal(const struct principal *principal);
// Checks that the requester may create each component of `path` after its first `reached` bytes.
// Errors: as principal_permits.
enum error principal_permits_path(const struct principal *principal, const char *path,
                                  size_t reached, size_t length);
// Returns whether the requester may write to at least one path. Opening a session requires this.
bool principal_writes(const struct principal *principal);
// Returns whether the requester is an operator: it has `admin` on /, or is REQUESTER_OPEN. This is
// not enough to manage other users and their tokens: see OP_USER_PUT in op_table.h.
bool principal_operates(const struct principal *principal);
// Returns the owner of the sessions that this requester opens, a number unique to the user. 0 means
// that any client with the session's credential may use them.
uint64_t principal_owner(const struct principal *principal);
