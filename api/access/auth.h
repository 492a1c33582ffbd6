// SPDX-License-Identifier: Apache-2.0
// The authentication of a connection. It caches the user of the last credential, so a further
// request with the same credential needs no hashing and no lookup.
#pragma once

#include "api/jwt/jwt.h"
#include "api/wire/problem.h"
#include "edge/access/access_mode.h"
#include "storage/state/access.h"
#include "storage/view/view.h"

// A zeroed struct is ready for use.
struct auth {
    struct principal principal;
    // False if the client is no user: for example, it sent no credential to a closed node that has
    // no user `anonymous`.
    bool found;
    bool silent;    // the client sent neither Authorization nor a cookie
    bool anonymous; // `silent`, and no certificate identifies a user either
    bool closed;    // `silent`, although the node requires a token from this client
    // The subject of the client's certificate, or NULL if there is none. Borrowed for the life of
    // the connection.
    const char *subject;
    bool made;                // the fields are valid for the credential in `shown`
    struct buffer shown;      // the value of Authorization; owned
    uint64_t as_of;           // the `access_zxid` at which the user was looked up
    uint64_t root_generation; // the generation of the root token at that time
    struct jwt_term jwt;      // zero if the credential is no JWT
    uint32_t changes;         // counts possible changes of the rights on this connection
};

void auth_deinit(struct auth *auth);
// Appends the text of the client's token, if it sent one.
void auth_token(const struct auth *auth, struct buffer *into);
bool auth_has_jwt(const struct auth *auth);
// Returns whether the cached user belongs to this Authorization value (NULL if there is none). The
// credential may have ended since the lookup.
bool auth_belongs_to(const struct auth *auth, const char *authorization);
// Like auth_belongs_to, but a root token or JWT must also be valid still. The user's rights may
// have changed since the lookup.
bool auth_matches(const struct auth *auth, const struct access_mode *access_mode,
                  const char *authorization);
// Identifies the user by `authorization` or, if that is NULL, by the client's certificate. `view`
// is NULL while the node is starting. Errors: UNAUTHENTICATED, STARTING (the lookup needs the
// state), BEHIND (the key of a JWT is not known yet), CORRUPT.
enum error auth_find(struct auth *auth, const struct access_mode *access_mode,
                     const char *authorization, const struct client_address *client,
                     struct view *view, struct problem *problem);
// Returns the requester for a command; it borrows from `auth`. The execution refuses it if the user
// has lost the client's certificate, even if this node does not know yet.
struct requester auth_requester(const struct auth *auth);
// Returns whether auth_renew would change nothing in a view with this `access_zxid`.
bool auth_is_current(const struct auth *auth, const struct access_mode *access_mode,
                     uint64_t access_zxid);
// Looks the user up again if users, tokens or issuers have changed, or a JWT has expired. Errors:
// UNAUTHENTICATED, BEHIND, CORRUPT.
enum error auth_renew(struct auth *auth, const struct access_mode *access_mode, struct view *view,
                      struct problem *problem);
