// SPDX-License-Identifier: Apache-2.0
// The operations on users and tokens. Each one finishes its checks before it changes anything.
#include "storage/state/access.h"

#include <string.h>

#include "storage/state/access_rows.h"

struct step {
    struct transaction *transaction;
    struct state_position *position;
    const struct op *op;
    const struct stamp *stamp;
    struct op_result *result;
};

// Whether the requester may manage all users and tokens. A dependent token never may, even if its
// user got `admin` later.
static bool administers(const struct principal *principal)
{
    return !principal->dependent && principal_level(principal, "/", 1, NULL) == LEVEL_ADMIN;
}

static bool is_own_user(const struct step *step)
{
    const struct principal *principal = step->stamp->principal;
    const struct access_op *access = &step->op->access;

    return principal->requester.kind == REQUESTER_USER && principal_owner(principal) != 0 &&
           strlen(principal->name) == access->user_length &&
           memcmp(principal->name, access->user, access->user_length) == 0;
}

static enum error find_user(const struct step *step, struct user *user)
{
    return user_find(step->transaction, step->op->access.user, step->op->access.user_length, user);
}

// Checks If-Match and If-None-Match. `user` is NULL if the user does not exist.
static enum error check_match(const struct op *op, const struct user *user)
{
    bool matches = op->match_count == 0;

    if (user == NULL)
        return op->match_count > 0 || (op->flags & OP_MUST_EXIST) != 0 ? ERROR_PRECONDITION_FAILED
                                                                       : ERROR_OK;
    for (unsigned i = 0; i < op->match_count; i++)
        matches |= op->match[i] == user->mzxid;
    return matches && (op->flags & OP_MUST_NOT_EXIST) == 0 ? ERROR_OK : ERROR_PRECONDITION_FAILED;
}

static void note_change(const struct step *step)
{
    step->position->access_zxid = step->stamp->zxid;
}

// ---- Tokens ------------------------------------------------------------------------------------

static void set_result(const struct step *step, const struct user *user, const struct token *token)
{
    step->result->flags |= RESULT_HAS_ACCESS;
    step->result->access = (struct access_result){.user = user->id, .mzxid = user->mzxid};
    if (token != NULL) {
        step->result->access.token = token->id;
        step->result->access.expires_ms = token->expires_ms;
    }
}

// Sets *exists, and fills in *token, if the user already has a token with this text. Errors:
// CREDENTIAL_TAKEN, ACCESS_FULL.
static enum error check_text(const struct step *step, const struct user *user, struct token *token,
                             bool *exists)
{
    enum error error = token_find(step->transaction, step->op->access.hash, token);

    *exists = error == ERROR_OK;
    if (error == ERROR_OK)
        return token->user == user->id ? ERROR_OK : ERROR_CREDENTIAL_TAKEN;
    if (error != ERROR_NOT_FOUND)
        return error;
    return user->token_count < USER_TOKENS_MAX ? ERROR_OK : ERROR_ACCESS_FULL;
}

// Builds a token from the command, without its grants.
static struct token token_of(const struct step *step, const struct user *user)
{
    const struct access_op *access = &step->op->access;
    const struct stamp *stamp = step->stamp;
    struct token token = {.id = stamp->zxid,
                          .user = user->id,
                          .ctime = stamp->time_ms,
                          .hash = access->hash,
                          .label = access->label,
                          .label_length = access->label_length};

    if (access->ttl_ms != 0) {
        token.expires_ms = stamp->time_ms + access->ttl_ms;
        token.due_us = stamp->log_time_us + access->ttl_ms * 1000;
    }
    return token;
}

// Limits the grants and the lifetime of a new token to those of the requester's token. `merged`
// provides the memory for the resulting grants.
static enum error make_dependent(const struct step *step, struct token *token,
                                 struct buffer *merged)
{
    const struct requester *requester = &step->stamp->principal->requester;
    struct token maker = {0};
    enum error error = ERROR_OK;

    if (requester->token != 0)
        error = token_read(step->transaction, requester->user, requester->token, &maker);
    if (error != ERROR_OK)
        return error == ERROR_NOT_FOUND ? ERROR_CORRUPT : error; // the requester was just looked up
    token->dependent = true;
    token->maker = maker.id;
    if (maker.due_us != 0 && maker.due_us < token->due_us) {
        token->due_us = maker.due_us;
        token->expires_ms = maker.expires_ms;
    }
    if (!maker.narrowed)
        return ERROR_OK;
    if (token->narrowed)
        grants_merge(merged, maker.grants, token->grants);
    else
        buffer_append(merged, maker.grants.data, maker.grants.length);
    token->narrowed = true;
    token->grants = (struct grants){merged->data, merged->length};
    return grants_plausible(token->grants) ? ERROR_OK : ERROR_BAD_ARGUMENTS; // merged list too long
}

// Adds the token and increments its user's token count.
static enum error add_token(const struct step *step, struct user *user, const struct token *token)
{
    enum error error = token_add(step->transaction, token);

    if (error == ERROR_OK)
        error = user_read(step->transaction, user->id, user); // its row may have moved
    if (error != ERROR_OK)
        return error;
    user->token_count++;
    set_result(step, user, token);
    note_change(step);
    return user_write(step->transaction, user);
}

static enum error make_token(const struct step *step)
{
    const struct access_op *access = &step->op->access;
    const struct principal *principal = step->stamp->principal;
    bool self_service = !administers(principal), exists;
    struct token token, existing;
    struct buffer merged = {0};
    struct user user;

    if (self_service && (principal->dependent || !is_own_user(step)))
        return principal_refusal(principal);
    if (self_service && access->ttl_ms == 0)
        return ERROR_BAD_ARGUMENTS;
    enum error error = find_user(step, &user);
    if (error != ERROR_OK)
        return error;
    if (strcmp(user.name, USER_ANONYMOUS) == 0)
        return ERROR_BAD_ARGUMENTS;
    error = check_text(step, &user, &existing, &exists);
    if (error == ERROR_OK && exists) {
        step->result->flags |= RESULT_NO_EFFECT;
        set_result(step, &user, &existing);
        return ERROR_OK;
    }
    token = token_of(step, &user);
    token.narrowed = access->narrowed;
    token.grants = (struct grants){access->grants, access->grants_length};
    if (error == ERROR_OK && self_service)
        error = make_dependent(step, &token, &merged);
    if (error == ERROR_OK)
        error = add_token(step, &user, &token);
    buffer_deinit(&merged);
    return error;
}

// Removes the user's dependent tokens that the token `maker` created, and adds their number to
// *removed. With `maker` 0, removes those that were created without a token.
static enum error remove_dependent(const struct step *step, uint64_t user, uint64_t maker,
                                   uint32_t *removed)
{
    struct token token = {.id = maker}; // its tokens have higher ids
    enum error error;

    while ((error = token_next(step->transaction, user, token.id, &token)) == ERROR_OK) {
        if (!token.dependent || token.maker != maker)
            continue;
        error = token_remove(step->transaction, &token);
        if (error != ERROR_OK)
            return error;
        ++*removed;
    }
    return error == ERROR_NOT_FOUND ? ERROR_OK : error;
}

static enum error drop_token(const struct step *step, const struct token *token)
{
    uint64_t id = token->user, maker = token->id;
    uint32_t removed = 1;
    struct user user;

    enum error error = token_remove(step->transaction, token);
    if (error == ERROR_OK)
        error = remove_dependent(step, id, maker, &removed);
    if (error == ERROR_OK)
        error = user_read(step->transaction, id, &user);
    if (error != ERROR_OK || user.token_count < removed)
        return error == ERROR_NOT_FOUND || error == ERROR_OK ? ERROR_CORRUPT : error;
    user.token_count -= removed;
    set_result(step, &user, NULL);
    note_change(step);
    return user_write(step->transaction, &user);
}

// Checks that a requester without `admin` may delete the token. A dependent or narrowed token may
// delete only itself and the tokens that it created.
static enum error check_own(const struct step *step, uint64_t maker)
{
    const struct principal *principal = step->stamp->principal;
    const struct requester *requester = &principal->requester;
    uint64_t id = step->op->access.token;
    struct token used = {0};

    if (!is_own_user(step))
        return principal_refusal(principal);
    if (requester->token == 0 || requester->token == id || requester->token == maker)
        return ERROR_OK;
    enum error error = token_read(step->transaction, requester->user, requester->token, &used);
    if (error == ERROR_OK && (used.dependent || used.narrowed))
        error = ERROR_NO_AUTH;
    return error == ERROR_NOT_FOUND ? ERROR_CORRUPT : error;
}

static enum error delete_token(const struct step *step)
{
    const struct principal *principal = step->stamp->principal;
    struct token token = {0};
    struct user user;

    if (!administers(principal) && !is_own_user(step))
        return principal_refusal(principal);
    enum error error = find_user(step, &user);
    if (error == ERROR_OK)
        error = token_read(step->transaction, user.id, step->op->access.token, &token);
    if (error == ERROR_OK && !administers(principal))
        error = check_own(step, token.maker);
    return error != ERROR_OK ? error : drop_token(step, &token);
}

static enum error expire_token(const struct step *step)
{
    const struct access_op *access = &step->op->access;
    struct token token;

    enum error error = token_read(step->transaction, access->user_id, access->token, &token);
    if (error == ERROR_NOT_FOUND ||
        (error == ERROR_OK && (token.due_us == 0 || token.due_us > step->stamp->log_time_us))) {
        step->result->flags |= RESULT_NO_EFFECT;
        return ERROR_OK;
    }
    return error != ERROR_OK ? error : drop_token(step, &token);
}

// ---- Users -------------------------------------------------------------------------------------

static enum error check_subject(const struct step *step, uint64_t id)
{
    const struct access_op *access = &step->op->access;
    struct user other;

    if (access->subject_length == 0)
        return ERROR_OK;
    enum error error =
        user_find_subject(step->transaction, access->subject, access->subject_length, &other);
    if (error == ERROR_NOT_FOUND)
        return ERROR_OK;
    return error == ERROR_OK && other.id != id ? ERROR_CREDENTIAL_TAKEN : error;
}

static enum error check_logins(const struct step *step, uint64_t id)
{
    struct logins rest = step->op->access.logins;
    struct login login;
    struct user other;

    while (logins_next(&rest, &login)) {
        enum error error = user_find_login(step->transaction, login, &other);
        if (error == ERROR_OK && other.id != id)
            return ERROR_CREDENTIAL_TAKEN;
        if (error != ERROR_OK && error != ERROR_NOT_FOUND)
            return error;
    }
    return ERROR_OK;
}

// If the user's subject changes, removes the dependent tokens created with the old certificate.
static enum error drop_certificate_tokens(const struct step *step, struct user *user)
{
    uint32_t removed = 0;
    struct user before;

    enum error error = user_read(step->transaction, user->id, &before);
    if (error != ERROR_OK)
        return error == ERROR_NOT_FOUND ? ERROR_CORRUPT : error;
    if (before.subject_length == 0 ||
        (before.subject_length == user->subject_length &&
         memcmp(before.subject, user->subject, user->subject_length) == 0))
        return ERROR_OK;
    error = remove_dependent(step, user->id, 0, &removed);
    user->token_count -= removed;
    return error;
}

// Reads the user or starts a new one, and applies the fields of the command to *user.
static enum error prepare_user(const struct step *step, struct user *user, bool *created)
{
    const struct access_op *access = &step->op->access;
    const struct stamp *stamp = step->stamp;

    enum error error = find_user(step, user);
    *created = error == ERROR_NOT_FOUND;
    if (error != ERROR_OK && !*created)
        return error;
    error = check_match(step->op, *created ? NULL : user);
    if (error != ERROR_OK)
        return error;
    if (*created) {
        *user = (struct user){.id = stamp->zxid, .ctime = stamp->time_ms};
        memcpy(user->name, access->user, access->user_length);
    }
    user->mzxid = stamp->zxid;
    user->mtime = stamp->time_ms;
    user->requests_per_s = access->requests_per_s;
    user->subject = access->subject;
    user->subject_length = access->subject_length;
    user->grants = (struct grants){access->grants, access->grants_length};
    return *created && step->position->user_count >= USERS_MAX ? ERROR_ACCESS_FULL : ERROR_OK;
}

static enum error put_user(const struct step *step)
{
    const struct access_op *access = &step->op->access;
    struct token existing = {0};
    struct user user;
    bool created, exists = false;

    if (!administers(step->stamp->principal))
        return principal_refusal(step->stamp->principal);
    enum error error = prepare_user(step, &user, &created);
    if (error == ERROR_OK && strcmp(user.name, USER_ANONYMOUS) == 0 &&
        (access->hash != NULL || access->subject_length > 0 || access->logins.length > 0))
        error = ERROR_BAD_ARGUMENTS;
    if (error == ERROR_OK)
        error = check_subject(step, user.id);
    if (error == ERROR_OK)
        error = check_logins(step, user.id);
    bool makes = access->hash != NULL && (created || access->chosen);
    if (error == ERROR_OK && makes)
        error = check_text(step, &user, &existing, &exists);
    if (error == ERROR_OK && existing.dependent)
        error = ERROR_CREDENTIAL_TAKEN; // it could be deleted with its maker
    if (error != ERROR_OK)
        return error;
    set_result(step, &user, exists ? &existing : NULL);
    transaction_changes_id(step->transaction, user.id);
    if (!created)
        error = drop_certificate_tokens(step, &user);
    if (error == ERROR_OK)
        error = user_write(step->transaction, &user);
    if (error == ERROR_OK && (access->sets_logins || step->op->match_count == 0))
        error = logins_write(step->transaction, user.id, access->logins);
    if (created) {
        step->result->flags |= RESULT_CREATED;
        step->position->user_count++;
    }
    note_change(step);
    if (error != ERROR_OK || !makes || exists)
        return error;
    struct token token = token_of(step, &user);
    return add_token(step, &user, &token);
}

static enum error delete_user(const struct step *step)
{
    struct token token;
    struct user user;

    if (!administers(step->stamp->principal))
        return principal_refusal(step->stamp->principal);
    enum error error = find_user(step, &user);
    if (error == ERROR_OK)
        error = check_match(step->op, &user);
    if (error != ERROR_OK)
        return error;
    while ((error = token_next(step->transaction, user.id, 0, &token)) == ERROR_OK) {
        error = token_remove(step->transaction, &token);
        if (error != ERROR_OK)
            return error;
    }
    if (error == ERROR_NOT_FOUND)
        error = logins_write(step->transaction, user.id, (struct logins){0});
    if (error == ERROR_OK)
        error = user_read(step->transaction, user.id, &user);
    if (error != ERROR_OK || step->position->user_count == 0)
        return error == ERROR_NOT_FOUND || error == ERROR_OK ? ERROR_CORRUPT : error;
    step->position->user_count--;
    transaction_changes_id(step->transaction, user.id);
    note_change(step);
    return user_remove(step->transaction, &user);
}

enum error access_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                          struct op_result *result)
{
    struct step step = {.transaction = tree->transaction,
                        .position = tree->position,
                        .op = op,
                        .stamp = stamp,
                        .result = result};

    switch (op->type) {
    case OP_USER_PUT:
        return put_user(&step);
    case OP_USER_DELETE:
        return delete_user(&step);
    case OP_TOKEN_MAKE:
        return make_token(&step);
    case OP_TOKEN_DELETE:
        return delete_token(&step);
    default:
        return expire_token(&step);
    }
}
