// SPDX-License-Identifier: Apache-2.0
// Reads users and tokens.
#include "storage/view/access.h"

#include <string.h>

#include "storage/state/access_rows.h"
#include "storage/view/view_internal.h"

enum error view_user(struct view *view, const char *name, size_t length, struct user *user)
{
    return user_find(&view->transaction, name, length, user);
}

enum error view_user_of_subject(struct view *view, const char *subject, size_t length,
                                struct user *user)
{
    return user_find_subject(&view->transaction, subject, length, user);
}

enum error view_user_of_login(struct view *view, const char *login, size_t length,
                              struct user *user)
{
    return user_find_login(&view->transaction, (struct login){login, length}, user);
}

enum error view_logins(struct view *view, uint64_t user, struct logins *logins)
{
    return logins_read(&view->transaction, user, logins);
}

enum error view_token(struct view *view, const uint8_t *hash, struct token *token)
{
    return token_find(&view->transaction, hash, token);
}

enum error view_principal(struct view *view, const struct requester *requester,
                          struct principal *principal)
{
    return principal_read(&view->transaction, requester, principal);
}

enum error view_users(struct view *view, const char *after, size_t after_length, user_visit visit,
                      void *context)
{
    size_t length = after_length < USER_NAME_MAX ? after_length : USER_NAME_MAX;
    struct user user;

    enum error error = user_next(&view->transaction, after, length, &user);
    while (error == ERROR_OK && visit(context, &user))
        error = user_next(&view->transaction, user.name, strlen(user.name), &user);
    return error == ERROR_NOT_FOUND ? ERROR_OK : error;
}

enum error view_tokens(struct view *view, uint64_t user, uint64_t after, token_visit visit,
                       void *context)
{
    struct token token = {.id = after};
    enum error error;

    while ((error = token_next(&view->transaction, user, token.id, &token)) == ERROR_OK) {
        if (!visit(context, &token))
            return ERROR_OK;
    }
    return error == ERROR_NOT_FOUND ? ERROR_OK : error;
}

enum error view_expired_tokens(struct view *view, uint64_t log_time_us, token_visit visit,
                               void *context)
{
    struct transaction *transaction = &view->transaction;
    uint8_t first[DUE_ID_KEY_BYTES], last[DUE_ID_KEY_BYTES];
    struct token token;
    struct row row;

    token_due_key(last, log_time_us, 0);
    enum error error = table_seek(transaction, TABLE_DUE, token_due_key(first, 0, 0), &row);
    while (error == ERROR_OK && memcmp(row.key.data, last, DUE_PREFIX_BYTES) <= 0) {
        const uint8_t *key = row.key.data;
        error = token_read(transaction, bytes_get_u64_be(row.value.data),
                           bytes_get_u64_be(key + DUE_PREFIX_BYTES), &token);
        if (error == ERROR_NOT_FOUND)
            return ERROR_CORRUPT;
        if (error != ERROR_OK || !visit(context, &token))
            return error;
        error = table_next(transaction, TABLE_DUE, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}
