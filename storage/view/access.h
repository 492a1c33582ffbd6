// SPDX-License-Identifier: Apache-2.0
// Reads users and tokens.
#pragma once

#include "storage/state/access.h"
#include "storage/view/view.h"

// These look up one user or token. Errors: NOT_FOUND, CORRUPT.
enum error view_user(struct view *view, const char *name, size_t length, struct user *user);
enum error view_user_of_subject(struct view *view, const char *subject, size_t length,
                                struct user *user);
// `login` includes its prefix, as in "sasl:super".
enum error view_user_of_login(struct view *view, const char *login, size_t length,
                              struct user *user);
// `hash` is the SHA-256 of the token's text, TOKEN_HASH_BYTES long.
enum error view_token(struct view *view, const uint8_t *hash, struct token *token);

// Reads the logins of the user with this id. They are valid until the view is closed.
enum error view_logins(struct view *view, uint64_t user, struct logins *logins);

// Visits the users in byte order of their names until `visit` returns false. Starts after the name
// `after`, or at the first user if its length is 0.
typedef bool (*user_visit)(void *context, const struct user *user);
enum error view_users(struct view *view, const char *after, size_t after_length, user_visit visit,
                      void *context);
// Visits a user's tokens with an id above `after`, in ascending order, until `visit` returns false.
// An unknown user has no tokens.
typedef bool (*token_visit)(void *context, const struct token *token);
enum error view_tokens(struct view *view, uint64_t user, uint64_t after, token_visit visit,
                       void *context);
// Visits the tokens that have expired at this log time, earliest first, until `visit` returns
// false. The leader proposes OP_TOKEN_EXPIRE for each; execution checks the time again.
enum error view_expired_tokens(struct view *view, uint64_t log_time_us, token_visit visit,
                               void *context);

// Looks up the requester that a command names, and reuses the memory of `principal`. Reads the
// state only for REQUESTER_USER. Errors: UNAUTHENTICATED (the user, the token or the
// credential does not exist), CORRUPT.
enum error view_principal(struct view *view, const struct requester *requester,
                          struct principal *principal);
